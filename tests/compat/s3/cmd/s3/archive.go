package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"etcdpp/tests/compat/internal/etcdproc"
	"etcdpp/tests/compat/internal/hostrestore"
	"etcdpp/tests/compat/internal/report"
	"etcdpp/tests/compat/internal/wait"
)

const (
	objects = 250 // in each namespace: more than fit into one transaction
	// settle is how long the archive may take for the last write.
	settle = 1500 * time.Millisecond
	// Made for this check.
	key = "AGE-SECRET-KEY-17QR9UW7DHV2VY9JK0UE0VCP6D2YUHP4U6TWHEADXEVW9Y84AZUGSQAMZUH\n"
)

// life is a server that writes an encrypted archive into the storage.
type life struct {
	*storage
	server   *etcdproc.Server
	programs string
	folder   string
	before   string // a time at which nothing was deleted yet
}

// checkArchive loses a Kubernetes namespace and brings it back while the server
// runs; then it loses the server and restores that.
func checkArchive(storage *storage, programs, work string, results *report.Report) {
	l := &life{storage: storage, programs: programs, folder: filepath.Join(work, "life")}
	defer func() {
		if l.server != nil {
			_ = l.server.Kill()
		}
	}()
	for _, step := range []struct {
		name string
		run  func() (string, error)
	}{
		{"a server writes an encrypted archive", l.fill},
		{"the archive goes on after an outage of the storage", l.loseStorage},
		{"a deleted namespace comes back with one command", l.putBack},
		{"a key of the past can be read", l.get},
		{"the server is restored to a second", l.restore},
		{hostrestore.Name, l.restoreHosts},
	} {
		detail, err := step.run()
		results.Outcome(step.name, detail, err)
		if err != nil {
			return
		}
	}
}

func (l *life) run(program string, arguments ...string) (string, error) {
	command := exec.Command(filepath.Join(l.programs, program), arguments...)
	command.Env = append(l.environment(), "ETCDCTL_ENDPOINTS="+l.server.Endpoint(), "TMPDIR="+l.folder)
	var notes strings.Builder
	command.Stderr = &notes
	output, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s%s", program, strings.Join(arguments, " "), err, output, &notes)
	}
	return string(output), nil
}

func (l *life) archive(command string, arguments ...string) (string, error) {
	words := append([]string{"archive", command, l.target("cluster")}, arguments...)
	return l.run("etcdutl", append(words, "--key-file="+l.keyFile())...)
}

func (l *life) keyFile() string { return filepath.Join(l.folder, "archive.key") }

func (l *life) fill() (string, error) {
	if err := os.MkdirAll(l.folder, 0o755); err != nil {
		return "", err
	}
	if err := os.WriteFile(l.keyFile(), []byte(key), 0o600); err != nil {
		return "", err
	}
	server, err := etcdproc.New(etcdproc.Config{Binary: filepath.Join(l.programs, "etcd"),
		DataDir: filepath.Join(l.folder, "data"), LogPath: filepath.Join(l.folder, "server.log"),
		Args: []string{"--archive-to=" + l.target("cluster"), "--archive-key-file=" + l.keyFile()},
		Env:  l.environment()})
	if err != nil {
		return "", err
	}
	l.server = server
	if err := server.StartReady(30 * time.Second); err != nil {
		return "", err
	}
	for _, name := range []string{"team", "other"} {
		if _, err := l.run("etcdctl", "put", "/registry/namespaces/"+name, name); err != nil {
			return "", err
		}
		for i := range objects {
			if _, err := l.run("etcdctl", "put", l.object(name, i), fmt.Sprint(i)); err != nil {
				return "", err
			}
		}
	}
	err = wait.Until(20*time.Second, 200*time.Millisecond, func() error {
		_, err := l.archive("get", l.object("other", objects-1), "--at=newest")
		return err
	})
	stored, _ := filepath.Glob(filepath.Join(filepath.Dir(l.folder), "objects", bucket, "cluster/*/*/log/*"))
	for _, name := range stored {
		if !strings.Contains(name, ".zst.age") {
			return "", fmt.Errorf("%s is not encrypted", name)
		}
	}
	return fmt.Sprintf("%d keys in %d log files", 2*objects+2, len(stored)), err
}

func (l *life) object(namespace string, number int) string {
	return fmt.Sprintf("/registry/configmaps/%s/%03d", namespace, number)
}

func (l *life) loseStorage() (string, error) {
	l.stop()
	if _, err := l.run("etcdctl", "put", "written", "meanwhile"); err != nil {
		return "", err
	}
	time.Sleep(3 * time.Second)
	if err := l.start(); err != nil {
		return "", err
	}
	begun := time.Now()
	return "", wait.Until(30*time.Second, 200*time.Millisecond, func() error {
		_, err := l.archive("get", "written", "--at=newest")
		if err != nil {
			return fmt.Errorf("after %v: %w", time.Since(begun), err)
		}
		return nil
	})
}

func (l *life) putBack() (string, error) {
	time.Sleep(settle)
	l.before = time.Now().UTC().Format("2006-01-02T15:04:05.000Z")
	time.Sleep(100 * time.Millisecond)
	if _, err := l.run("etcdctl", "del", "--prefix", "/registry/configmaps/team/"); err != nil {
		return "", err
	}
	if _, err := l.run("etcdctl", "del", "/registry/namespaces/team"); err != nil {
		return "", err
	}
	time.Sleep(settle)
	output, err := l.archive("put-back", "--namespace=team", "--at="+l.before, "--write")
	if err != nil {
		return "", err
	}
	expected := fmt.Sprintf("Keys put back: %d.", objects+1)
	if !strings.Contains(output, expected) {
		return "", fmt.Errorf("%q is missing in: %s", expected, output)
	}
	return expected, l.checkKeys()
}

// checkKeys looks whether all objects of the namespace are there.
func (l *life) checkKeys() error {
	output, err := l.run("etcdctl", "get", "--prefix", "/registry/configmaps/team/", "--print-value-only")
	if err != nil {
		return err
	}
	for i, value := range strings.Fields(output) {
		if value != fmt.Sprint(i) {
			return fmt.Errorf("%s is %s", l.object("team", i), value)
		}
	}
	if count := len(strings.Fields(output)); count != objects {
		return fmt.Errorf("%d keys are there, not %d", count, objects)
	}
	return nil
}

func (l *life) get() (string, error) {
	output, err := l.archive("get", l.object("team", 7), "--at="+l.before)
	if err == nil && output != l.object("team", 7)+"\n7\n" {
		err = fmt.Errorf("it is %q", output)
	}
	return "", err
}

func (l *life) restore() (string, error) {
	_ = l.server.Kill()
	data := filepath.Join(l.folder, "restored")
	begun := time.Now()
	_, err := l.archive("restore", "--to="+l.before, "--data-dir="+data, "--name=default",
		fmt.Sprintf("--initial-cluster=default=http://127.0.0.1:%d", l.server.PeerPort))
	if err != nil {
		return "", err
	}
	l.server.DataDir, l.server.Args = data, nil
	if err := l.server.StartReady(30 * time.Second); err != nil {
		return "", err
	}
	return fmt.Sprintf("serves after %v", time.Since(begun).Round(10*time.Millisecond)), l.checkKeys()
}

func (l *life) restoreHosts() (string, error) {
	return hostrestore.Check(hostrestore.Config{
		Etcd: filepath.Join(l.programs, "etcd"), Etcdutl: filepath.Join(l.programs, "etcdutl"),
		Folder: filepath.Join(l.folder, "hosts"), Env: l.environment(),
		Args: []string{"--archive-to=" + l.target("hosts"), "--archive-key-file=" + l.keyFile()}})
}
