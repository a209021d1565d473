package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"etcdpp/tests/compat/internal/client"
	"etcdpp/tests/compat/internal/cluster"
	"etcdpp/tests/compat/internal/etcdproc"
	"etcdpp/tests/compat/internal/wait"
)

const (
	maxRequestBytes = 5 << 20 // This exceeds gRPC's default limit.
	callTimeout     = 20 * time.Second
	password        = "secret"
)

// side is a client's connection, either to the single server or to the proxy.
type side struct {
	*client.Raw
	name   string
	tokens map[string]string // It is nil without authentication.
}

// stage holds the processes of one run.
type stage struct {
	variant
	single, three   *cluster.Cluster
	memberIDs       []uint64 // The order is that of three.Members.
	proxy           *exec.Cmd
	proxyAddress    string
	direct, proxied *side
}

func startStage(o options, v variant, folder string) (s *stage, err error) {
	s = &stage{variant: v}
	defer func(started *stage) {
		if err != nil {
			started.close()
		}
	}(s)
	server := o.Etcd
	if o.goMembers {
		server = o.GoEtcd()
	}
	start := func(name string, binaries ...string) (*cluster.Cluster, error) {
		return cluster.Start(cluster.Config{
			Folder: filepath.Join(folder, name), Binaries: binaries,
			Args: []string{"--bcrypt-cost=4", fmt.Sprint("--max-request-bytes=", maxRequestBytes)},
		})
	}
	if s.single, err = start("single", server); err != nil {
		return nil, err
	}
	if s.three, err = start("three", server, server, server); err != nil {
		return nil, err
	}
	for _, member := range s.three.Members {
		id, err := member.ID()
		if err != nil {
			return nil, err
		}
		s.memberIDs = append(s.memberIDs, id)
	}
	if err = s.startProxy(o.Etcd, folder); err != nil {
		return nil, err
	}
	if s.direct, err = connect("directly", s.single, s.single.Endpoints()[0], v); err != nil {
		return nil, err
	}
	s.proxied, err = connect("through the "+v.command, s.three, s.proxyAddress, v)
	return s, err
}

func (s *stage) startProxy(binary, folder string) error {
	port, err := etcdproc.FreePort()
	if err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(folder, "proxy.log"))
	if err != nil {
		return err
	}
	defer log.Close()
	s.proxyAddress = fmt.Sprint("127.0.0.1:", port)
	proxy := exec.Command(binary, s.command, "start", "--listen-addr="+s.proxyAddress,
		"--endpoints="+strings.Join(s.three.Endpoints(), ","))
	proxy.Stdout, proxy.Stderr = log, log
	proxy.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := proxy.Start(); err != nil {
		return err
	}
	s.proxy = proxy
	return nil
}

func (s *stage) close() {
	for _, one := range []*side{s.direct, s.proxied} {
		if one != nil {
			one.Close()
		}
	}
	if s.proxy != nil {
		_ = s.proxy.Process.Kill()
		_ = s.proxy.Wait()
	}
	for _, servers := range []*cluster.Cluster{s.single, s.three} {
		if servers != nil {
			servers.Close()
		}
	}
	*s = stage{}
}

func connect(name string, servers *cluster.Cluster, address string, v variant) (*side, error) {
	raw, err := client.NewRaw(address)
	if err != nil {
		return nil, err
	}
	s := &side{Raw: raw, name: name}
	if v.auth {
		s.tokens = map[string]string{}
		if err := servers.Members[0].Do(enableAuth); err != nil {
			return nil, err
		}
	}
	return s, s.awaitService()
}

// enableAuth adds root, and a user who may use all keys but the last of the test's.
func enableAuth(ctx context.Context, c *clientv3.Client) error {
	failure := func(_ any, err error) error { return err }
	for _, name := range []string{"root", "user"} {
		err := errors.Join(failure(c.UserAdd(ctx, name, password)), failure(c.RoleAdd(ctx, name)),
			failure(c.UserGrantRole(ctx, name, name)))
		if err != nil {
			return err
		}
	}
	readWrite := clientv3.PermissionType(clientv3.PermReadWrite)
	return errors.Join(
		failure(c.RoleGrantPermission(ctx, "user", markerKey, forbiddenKey, readWrite)),
		failure(c.AuthEnable(ctx)))
}

// awaitService waits until a linearizable read succeeds.
func (s *side) awaitService() error {
	err := wait.Until(callTimeout, 20*time.Millisecond, func() error {
		s.Conn.ResetConnectBackoff()
		return s.as("user", time.Second, func(ctx context.Context) error {
			_, err := s.KV.Range(ctx, &pb.RangeRequest{Key: []byte(markerKey)})
			return err
		})
	})
	if err != nil {
		return fmt.Errorf("no read succeeds %s: %w", s.name, err)
	}
	return nil
}

// as makes a call as the user. Like etcd's client, it logs in again if the token is invalid.
func (s *side) as(user string, timeout time.Duration, call func(context.Context) error) error {
	ctx, cancel := client.Timeout(timeout)
	defer cancel()
	for {
		withToken, err := s.login(ctx, user)
		if err != nil {
			return err
		}
		if err = call(withToken); !isInvalidToken(status.Convert(err).Message()) {
			return err
		}
		delete(s.tokens, user)
	}
}

func (s *side) login(ctx context.Context, user string) (context.Context, error) {
	if s.tokens == nil {
		return ctx, nil
	}
	if s.tokens[user] == "" {
		limited, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		request := &pb.AuthenticateRequest{Name: user, Password: password}
		response, err := pb.NewAuthClient(s.Conn).Authenticate(limited, request)
		if err != nil {
			return nil, err
		}
		s.tokens[user] = response.Token
	}
	return metadata.AppendToOutgoingContext(ctx, "token", s.tokens[user]), nil
}

func isInvalidToken(message string) bool {
	return strings.HasSuffix(message, "etcdserver: invalid auth token")
}
