package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"etcdpp/tests/compat/internal/etcdproc"
	"etcdpp/tests/compat/internal/repo"
	"etcdpp/tests/compat/internal/wait"
)

const bucket = "backups"

// storage is a versitygw that can be stopped and started again.
type storage struct {
	folder  string
	address string
	process *exec.Cmd
}

func startStorage(work string) (*storage, error) {
	work, err := filepath.Abs(work) // versitygw changes its working directory
	if err != nil {
		return nil, err
	}
	if err := os.RemoveAll(work); err != nil {
		return nil, err
	}
	port, err := etcdproc.FreePort()
	if err != nil {
		return nil, err
	}
	s := &storage{folder: work, address: fmt.Sprintf("127.0.0.1:%d", port)}
	for _, folder := range []string{filepath.Join("objects", bucket), "metadata"} {
		if err := os.MkdirAll(filepath.Join(work, folder), 0o755); err != nil {
			return nil, err
		}
	}
	return s, s.start()
}

func (s *storage) start() error {
	log, err := os.OpenFile(filepath.Join(s.folder, "versitygw.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	s.process = exec.Command(filepath.Join(repo.Reference(), "versitygw"), "--port", s.address,
		"--access", "key", "--secret", "secret",
		"posix", "--sidecar", filepath.Join(s.folder, "metadata"), filepath.Join(s.folder, "objects"))
	s.process.Stdout, s.process.Stderr = log, log
	s.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := s.process.Start(); err != nil {
		return err
	}
	return wait.Until(20*time.Second, 50*time.Millisecond, func() error {
		conn, err := net.Dial("tcp", s.address)
		if err == nil {
			_ = conn.Close()
		}
		return err
	})
}

func (s *storage) stop() {
	_ = s.process.Process.Kill()
	_ = s.process.Wait()
}

// target is what --archive-to takes.
func (s *storage) target(prefix string) string {
	return fmt.Sprintf("s3://%s/%s?endpoint=http://%s", bucket, prefix, s.address)
}

// environment has the credentials; no variable or file of the user's counts.
func (s *storage) environment() []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.folder, "AWS_REGION=us-east-1",
		"AWS_ACCESS_KEY_ID=key", "AWS_SECRET_ACCESS_KEY=secret"}
}
