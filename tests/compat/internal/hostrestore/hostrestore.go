// Package hostrestore restores each member of a cluster with the one command of the
// manual, from an archive in any storage.
package hostrestore

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"etcdpp/tests/compat/internal/client"
	"etcdpp/tests/compat/internal/cluster"
	"etcdpp/tests/compat/internal/etcdproc"
	"etcdpp/tests/compat/internal/wait"
)

// Name is that of the check in a report.
const Name = "three members, the leader killed, each restored with one command"

const keysPerLeader = 50

// Config names the programs and the archive.
type Config struct {
	Etcd, Etcdutl string
	Folder        string   // for data and logs; its content is removed
	Args          []string // --archive-to, and --archive-key-file if it is encrypted
	Env           []string // the storage's credentials; etcdutl finds them in the settings
}

type check struct {
	Config
	members *cluster.Cluster
}

// Check kills the leader, writes on, and then kills all members. One loses its
// data, the others keep theirs. After the restore all have all keys and equal HashKV.
func Check(config Config) (string, error) {
	members, err := cluster.Start(cluster.Config{Folder: config.Folder, Args: config.Args,
		Binaries: []string{config.Etcd, config.Etcd, config.Etcd}, Env: config.Env})
	if err != nil {
		return "", err
	}
	defer members.Close()
	c := &check{config, members}
	for _, step := range []func() error{c.saveSettings, c.writeWithTwoLeaders, c.restoreAll,
		members.WaitReady, members.Agree, c.checkKeys} {
		if err := step(); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%d keys, equal HashKV", 2*keysPerLeader), nil
}

func (c *check) settingsOf(member *cluster.Member) string {
	return filepath.Join(c.Folder, member.Name+".env")
}

// saveSettings writes each member's flags as a file like /etc/default/etcd.
func (c *check) saveSettings() error {
	for _, member := range c.members.Members {
		var text strings.Builder
		for _, variable := range c.Env {
			if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
				fmt.Fprintf(&text, "%s='%s'\n", name, value)
			}
		}
		for _, flag := range member.Arguments() {
			name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
			fmt.Fprintf(&text, "ETCD_%s='%s'\n", strings.ToUpper(strings.ReplaceAll(name, "-", "_")), value)
		}
		if err := os.WriteFile(c.settingsOf(member), []byte(text.String()), 0o600); err != nil {
			return err
		}
	}
	return nil
}

func (c *check) restore(member *cluster.Member, flags ...string) (string, error) {
	ctx, cancel := client.Timeout(time.Minute)
	defer cancel()
	words := []string{"archive", "restore", "--settings-from", c.settingsOf(member)}
	return etcdproc.Run(ctx, c.Etcdutl, append(words, flags...)...)
}

func (c *check) writeWithTwoLeaders() error {
	for round := range 2 {
		place, err := c.members.Leader()
		if err != nil {
			return err
		}
		leader := c.members.Members[place]
		var revision int64
		for i := range keysPerLeader {
			err := leader.Do(func(ctx context.Context, one *clientv3.Client) error {
				put, err := one.Put(ctx, fmt.Sprintf("k%d/%d", round, i), "value")
				if err == nil {
					revision = put.Header.Revision
				}
				return err
			})
			if err != nil {
				return err
			}
		}
		if err := c.waitForArchive(leader, revision); err != nil {
			return err
		}
		if err := leader.Kill(); err != nil {
			return err
		}
	}
	c.members.Close()
	return nil
}

// waitForArchive tries to restore a running member. That fails for the revision
// until the archive has it, and from then on because the member runs.
func (c *check) waitForArchive(running *cluster.Member, revision int64) error {
	return wait.Until(cluster.ReadyWithin, 200*time.Millisecond, func() error {
		output, err := c.restore(running, fmt.Sprintf("--to=%d", revision))
		if err == nil || !strings.Contains(output, "stop the server") {
			return fmt.Errorf("the restore of a running member says: %s", output)
		}
		return nil
	})
}

func (c *check) restoreAll() error {
	if err := os.RemoveAll(c.members.Members[0].DataDir); err != nil {
		return err
	}
	for place, member := range c.members.Members {
		output, err := c.restore(member)
		if err != nil {
			return err
		}
		kept, _ := filepath.Glob(filepath.Join(member.DataDir, "before-*/snap/db"))
		if len(kept) != min(place, 1) {
			return fmt.Errorf("%s has the old data %v after: %s", member.Name, kept, output)
		}
	}
	for _, member := range c.members.Members {
		if err := member.Start(); err != nil {
			return err
		}
	}
	return nil
}

// checkKeys also looks at the revision, which only restored members have raised.
func (c *check) checkKeys() error {
	return c.members.Members[0].Do(func(ctx context.Context, one *clientv3.Client) error {
		got, err := one.Get(ctx, "k", clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err == nil && (got.Count != 2*keysPerLeader || got.Header.Revision < 1_000_000_000) {
			return fmt.Errorf("%d keys at revision %d", got.Count, got.Header.Revision)
		}
		return err
	})
}
