package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"etcdpp/tests/compat/internal/client"
	"etcdpp/tests/compat/internal/etcdproc"
	"etcdpp/tests/compat/internal/wait"
)

// callLimit is what one piece of work with a member may take.
const callLimit = 10 * time.Second

// Member is one server of a cluster.
type Member struct {
	*etcdproc.Server
	Name    string
	PeerURL string // where the others reach it
}

// Do runs work with a client of this member alone, for 10 seconds at most.
func (m *Member) Do(work func(context.Context, *clientv3.Client) error) error {
	return m.DoWithin(callLimit, work)
}

// DoWithin is Do with another limit.
func (m *Member) DoWithin(limit time.Duration, work func(context.Context, *clientv3.Client) error) error {
	one, err := client.V3(m.Endpoint())
	if err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	defer one.Close()
	ctx, cancel := client.Timeout(limit)
	defer cancel()
	if err := work(ctx, one); err != nil {
		return fmt.Errorf("%s: %w", m.Name, err)
	}
	return nil
}

// Status is what the member says of itself: Header.MemberId is its id, Leader
// that of the member which leads.
func (m *Member) Status() (status *clientv3.StatusResponse, err error) {
	err = m.Do(func(ctx context.Context, one *clientv3.Client) (err error) {
		status, err = one.Status(ctx, m.Endpoint())
		return err
	})
	return status, err
}

// HasStorageVersion says whether the database has the server's version. A new member of
// Go's etcd reports none at first, and then 3.5.0 for some seconds.
func HasStorageVersion(status *clientv3.StatusResponse) bool {
	minor, isSet := strings.CutSuffix(status.StorageVersion, ".0")
	return isSet && strings.HasPrefix(status.Version, minor+".")
}

// AwaitStorageVersion waits until the member's status fulfils HasStorageVersion.
func (m *Member) AwaitStorageVersion() error {
	return wait.Until(ReadyWithin, 20*time.Millisecond, func() error {
		status, err := m.Status()
		if err == nil && !HasStorageVersion(status) {
			err = fmt.Errorf("the storage version is %q", status.StorageVersion)
		}
		return err
	})
}

// ID is the member's id. It asks the member, which has to run.
func (m *Member) ID() (uint64, error) {
	status, err := m.Status()
	if err != nil {
		return 0, err
	}
	return status.Header.MemberId, nil
}

// Versions are what a member answers to GET /version.
type Versions struct {
	Server  string `json:"etcdserver"`
	Cluster string `json:"etcdcluster"`
}

// Versions asks the member for its own version and the cluster's.
func (m *Member) Versions() (Versions, error) {
	var versions Versions
	caller := http.Client{Timeout: callLimit}
	defer caller.CloseIdleConnections()
	answer, err := caller.Get("http://" + m.Endpoint() + "/version")
	if err != nil {
		return versions, err
	}
	defer answer.Body.Close()
	return versions, json.NewDecoder(answer.Body).Decode(&versions)
}
