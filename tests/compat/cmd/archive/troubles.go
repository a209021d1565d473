package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"etcdpp/tests/compat/internal/client"
	"etcdpp/tests/compat/internal/etcdproc"
	"etcdpp/tests/compat/internal/outage"
	"etcdpp/tests/compat/internal/report"
)

// disk is a small file system of its own, in an image beside its mount point.
type disk struct {
	image string
	path  string
}

// checkTroubles has a server write through troubles of its archive's disk.
func (o *options) checkTroubles(results *report.Report) {
	const name = "the disk of the archive is in trouble"
	if os.Geteuid() != 0 {
		results.Skip(name, "mounting needs root")
		return
	}
	folder := filepath.Join(o.Work, "troubles")
	d := disk{image: filepath.Join(folder, "disk.img"), path: filepath.Join(folder, "disk")}
	defer func() { _ = d.unmount() }()
	sufferer, err := o.startSufferer(folder, d)
	if err != nil {
		results.Fail(name, err.Error())
		return
	}
	defer func() { _ = sufferer.Server.Kill() }()
	for _, one := range []outage.Trouble{
		{Name: "it stands still", Begin: d.run("fsfreeze", "-f"), End: d.run("fsfreeze", "-u"),
			Reason: "the storage is too slow"},
		{Name: "it is full", Begin: d.fill, End: d.empty, Reason: "no space left on device"},
		{Name: "it is gone", Begin: d.unmount, End: d.mount, Reason: "is not mounted|no such file"},
		{Name: "it is read-only", Begin: d.run("mount", "-o", "remount,ro"), End: d.run("mount", "-o", "remount,rw"),
			Reason: "read-only file system"},
		{Name: "writing is not permitted", Begin: d.run("chattr", "-R", "+i"), End: d.run("chattr", "-R", "-i"),
			Reason: "operation not permitted"},
	} {
		if strings.Contains(one.Name, o.trouble) {
			detail, err := sufferer.Endure(one)
			results.Outcome(name+": "+one.Name, detail, err)
		}
	}
	sufferer.StopWriting()
}

func (o *options) startSufferer(folder string, d disk) (*outage.Sufferer, error) {
	if err := errors.Join(os.RemoveAll(folder), d.make()); err != nil {
		return nil, err
	}
	archive := filepath.Join(d.path, "archive")
	return outage.Start(outage.Config{Programs: filepath.Dir(o.Etcd), Folder: folder, Lasts: o.lasts,
		ArchiveTo: archive, ReadFrom: archive, ToolEnv: os.Environ()})
}

func (d disk) make() error {
	if err := os.MkdirAll(d.path, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(d.image, nil, 0o600); err != nil {
		return err
	}
	if err := os.Truncate(d.image, 256<<20); err != nil {
		return err
	}
	return errors.Join(run("mkfs.ext4", "-q", d.image), d.mount())
}

func (d disk) mount() error { return run("mount", "-o", "loop", d.image, d.path) }

// unmount takes the disk away although a server uses it.
func (d disk) unmount() error { return run("umount", "--lazy", d.path) }

// fill ends with small synced writes, because large buffered writes leave room for small files.
func (d disk) fill() error {
	for _, flags := range [][]string{{"bs=64k", "oflag=append"}, {"bs=1k", "oflag=append,sync"}} {
		err := run("dd", append(flags, "if=/dev/zero", "of="+d.ballast(), "conv=notrunc")...)
		if err == nil || !strings.Contains(err.Error(), "No space left") {
			return errors.Join(errors.New("the disk does not get full"), err)
		}
	}
	return nil
}

func (d disk) empty() error { return os.Remove(d.ballast()) }

func (d disk) ballast() string { return filepath.Join(d.path, "ballast") }

// run returns a call of a program with the disk as its last argument.
func (d disk) run(program string, arguments ...string) func() error {
	return func() error { return run(program, append(arguments, d.path)...) }
}

func run(program string, arguments ...string) error {
	ctx, cancel := client.Timeout(outage.Lasts)
	defer cancel()
	_, err := etcdproc.Run(ctx, program, arguments...)
	return err
}
