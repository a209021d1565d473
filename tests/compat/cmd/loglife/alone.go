package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"etcdpp/tests/compat/internal/client"
	"etcdpp/tests/compat/internal/cluster"
)

// step is one thing that happens to a member.
type step struct {
	name string
	do   func(*cluster.Member) error
}

func run(member *cluster.Member, steps []step) error {
	for _, one := range steps {
		if err := one.do(member); err != nil {
			return fmt.Errorf("%s: %w", one.name, err)
		}
	}
	return nil
}

// call is a step that asks with etcd's client.
func call(work func(context.Context, *clientv3.Client) error) func(*cluster.Member) error {
	return func(member *cluster.Member) error { return member.Do(work) }
}

// A cluster of one, from its first start to its second end.
func liveAlone(c *cluster.Cluster) error {
	return run(c.Members[0], []step{
		{"writing", call(write(150))},
		{"a refused write", refusedWrite},
		{"leases", call(leases)},
		{"compaction", call(compact)},
		{"defragmentation", call(defragment)},
		// The log lines of a snapshot name the storage version.
		{"the storage version", (*cluster.Member).AwaitStorageVersion},
		{"a snapshot for a client", call(saveSnapshot)},
		{"users", users},
		{"an alarm", alarm},
		{"health", health},
		{"kill -9 and a start", func(m *cluster.Member) error { return errors.Join(m.Kill(), m.StartReady(cluster.ReadyWithin)) }},
		{"the end", (*cluster.Member).Stop},
	})
}

func write(keys int) func(context.Context, *clientv3.Client) error {
	return func(ctx context.Context, one *clientv3.Client) error {
		for i := range keys {
			if _, err := one.Put(ctx, fmt.Sprintf("key-%d", i), strings.Repeat("v", 100)); err != nil {
				return err
			}
		}
		return nil
	}
}

func refused(err error, by string) error {
	if err == nil || !strings.Contains(err.Error(), by) {
		return fmt.Errorf("%q was to be the answer, not %v", by, err)
	}
	return nil
}

func refusedWrite(member *cluster.Member) error {
	return member.Do(func(ctx context.Context, one *clientv3.Client) error {
		_, err := one.Put(ctx, "k", "v", clientv3.WithLease(7))
		return refused(err, "lease not found")
	})
}

func leases(ctx context.Context, one *clientv3.Client) error {
	short, err := one.Grant(ctx, 1)
	if err != nil {
		return err
	}
	if _, err := one.Put(ctx, "leased", "v", clientv3.WithLease(short.ID)); err != nil {
		return err
	}
	granted, err := one.Grant(ctx, 100)
	if err != nil {
		return err
	}
	if _, err := one.Revoke(ctx, granted.ID); err != nil {
		return err
	}
	_, err = one.Revoke(ctx, granted.ID)
	return refused(err, "lease not found")
}

func compact(ctx context.Context, one *clientv3.Client) error {
	if _, err := one.Compact(ctx, 100, clientv3.WithCompactPhysical()); err != nil {
		return err
	}
	_, err := one.Compact(ctx, 50)
	return refused(err, "compacted")
}

func defragment(ctx context.Context, one *clientv3.Client) error {
	_, err := one.Defragment(ctx, one.Endpoints()[0])
	return err
}

func saveSnapshot(ctx context.Context, one *clientv3.Client) error {
	content, err := one.Snapshot(ctx)
	if err != nil {
		return err
	}
	defer content.Close()
	_, err = io.Copy(io.Discard, content)
	return err
}

// users makes, changes and deletes some, and has authentication on meanwhile.
func users(member *cluster.Member) error {
	raw, err := client.NewRaw(member.Endpoint())
	if err != nil {
		return err
	}
	defer raw.Close()
	ctx, cancel := client.Timeout(30 * time.Second)
	defer cancel()
	auth := pb.NewAuthClient(raw.Conn)
	if err := makeUsers(ctx, auth); err != nil {
		return err
	}
	if _, err := auth.AuthEnable(ctx, &pb.AuthEnableRequest{}); err != nil {
		return err
	}
	_, err = auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: "root", Password: "wrong"})
	if err := refused(err, "authentication failed"); err != nil {
		return err
	}
	_, err = raw.KV.Range(withToken(ctx, "nonsense.1"), &pb.RangeRequest{Key: []byte("k")})
	if err := refused(err, "invalid auth token"); err != nil {
		return err
	}
	answer, err := auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: "root", Password: "secret"})
	if err != nil {
		return err
	}
	return asRoot(withToken(ctx, answer.Token), auth)
}

func withToken(ctx context.Context, token string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "token", token)
}

func makeUsers(ctx context.Context, auth pb.AuthClient) error {
	permission := &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: []byte("a"), RangeEnd: []byte("b")}
	calls := []func() error{
		func() error { _, err := auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: "role"}); return err },
		func() error {
			_, err := auth.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: "role", Perm: permission})
			return err
		},
		func() error {
			_, err := auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: "root", Password: "secret"})
			return err
		},
		func() error {
			_, err := auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: "user", Password: "secret"})
			return err
		},
		func() error {
			_, err := auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: "user", Password: "secret"})
			return refused(err, "already exists")
		},
		func() error {
			_, err := auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"})
			return err
		},
		func() error {
			_, err := auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "user", Role: "role"})
			return err
		},
		func() error {
			_, err := auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "user", Role: "role"})
			return err
		},
	}
	for i, one := range calls {
		if err := one(); err != nil {
			return fmt.Errorf("call %d: %w", i, err)
		}
	}
	return nil
}

func asRoot(ctx context.Context, auth pb.AuthClient) error {
	invalid := func(err error) error { return refused(err, "invalid auth management") }
	calls := []func() error{
		func() error {
			_, err := auth.UserDelete(ctx, &pb.AuthUserDeleteRequest{Name: "root"})
			return invalid(err)
		},
		func() error {
			_, err := auth.RoleDelete(ctx, &pb.AuthRoleDeleteRequest{Role: "root"})
			return invalid(err)
		},
		func() error {
			_, err := auth.UserRevokeRole(ctx, &pb.AuthUserRevokeRoleRequest{Name: "root", Role: "root"})
			return invalid(err)
		},
		func() error {
			_, err := auth.UserChangePassword(ctx, &pb.AuthUserChangePasswordRequest{Name: "user", Password: "other"})
			return err
		},
		func() error {
			_, err := auth.UserRevokeRole(ctx, &pb.AuthUserRevokeRoleRequest{Name: "user", Role: "role"})
			return err
		},
		func() error {
			_, err := auth.RoleRevokePermission(ctx, &pb.AuthRoleRevokePermissionRequest{Role: "role", Key: []byte("a"), RangeEnd: []byte("b")})
			return err
		},
		func() error { _, err := auth.UserDelete(ctx, &pb.AuthUserDeleteRequest{Name: "user"}); return err },
		func() error { _, err := auth.RoleDelete(ctx, &pb.AuthRoleDeleteRequest{Role: "role"}); return err },
		func() error { _, err := auth.AuthEnable(ctx, &pb.AuthEnableRequest{}); return err },
		func() error { _, err := auth.AuthDisable(ctx, &pb.AuthDisableRequest{}); return err },
	}
	for i, one := range calls {
		if err := one(); err != nil {
			return fmt.Errorf("call %d as root: %w", i, err)
		}
	}
	return nil
}

// alarm raises one, asks for the health under it, and disarms it.
func alarm(member *cluster.Member) error {
	id, err := member.ID()
	if err != nil {
		return err
	}
	change := func(action pb.AlarmRequest_AlarmAction) error {
		raw, err := client.NewRaw(member.Endpoint())
		if err != nil {
			return err
		}
		defer raw.Close()
		ctx, cancel := client.Timeout(5 * time.Second)
		defer cancel()
		_, err = raw.Maintenance.Alarm(ctx, &pb.AlarmRequest{Action: action, MemberID: id, Alarm: pb.AlarmType_NOSPACE})
		return err
	}
	if err := change(pb.AlarmRequest_ACTIVATE); err != nil {
		return err
	}
	if err := health(member); err != nil {
		return err
	}
	return change(pb.AlarmRequest_DEACTIVATE)
}

// health asks as probes do; what comes of it is in the log.
func health(member *cluster.Member) error {
	for _, path := range []string{"/health", "/livez", "/readyz?verbose", "/readyz?exclude=nonsense"} {
		answer, err := http.Get("http://" + member.Endpoint() + path)
		if err != nil {
			return err
		}
		answer.Body.Close()
	}
	return nil
}

// A db that is full: the quota's alarm.
func runOutOfSpace(c *cluster.Cluster) error {
	return c.Members[0].Do(func(ctx context.Context, one *clientv3.Client) error {
		for i := range 1000 {
			if _, err := one.Put(ctx, fmt.Sprintf("key-%d", i), strings.Repeat("v", 500_000)); err != nil {
				return refused(err, "database space exceeded")
			}
		}
		return errors.New("the quota was never reached")
	})
}

// Every request is slow where the limits are a nanosecond.
func beSlow(c *cluster.Cluster) error {
	return c.Members[0].Do(func(ctx context.Context, one *clientv3.Client) error {
		if err := write(3)(ctx, one); err != nil {
			return err
		}
		if _, err := one.Get(ctx, "key-", clientv3.WithPrefix()); err != nil {
			return err
		}
		if _, err := one.Txn(ctx).Then(clientv3.OpGet("key-1")).Commit(); err != nil {
			return err
		}
		_, err := one.Txn(ctx).Then(clientv3.OpPut("key-1", "v"), clientv3.OpDelete("key-2")).Commit()
		return err
	})
}

// goDown takes the cluster's version down, starts the member again, and gives up the downgrade.
func goDown(c *cluster.Cluster) error {
	member := c.Members[0]
	ask := func(action clientv3.DowngradeAction, version string) error {
		return member.Do(func(ctx context.Context, one *clientv3.Client) error {
			_, err := one.Downgrade(ctx, action, version)
			return err
		})
	}
	if err := refused(ask(clientv3.DowngradeEnable, "3.4.0"), "invalid downgrade target version"); err != nil {
		return err
	}
	if err := ask(clientv3.DowngradeEnable, "3.6.0"); err != nil {
		return err
	}
	if err := member.WaitLog("The server is ready to downgrade", cluster.ReadyWithin); err != nil {
		return err
	}
	if err := errors.Join(member.Stop(), member.StartReady(cluster.ReadyWithin)); err != nil {
		return err
	}
	if err := ask(clientv3.DowngradeCancel, ""); err != nil {
		return err
	}
	return errors.Join(member.WaitLog("updated storage version", cluster.ReadyWithin), member.Stop())
}
