package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"etcdpp/tests/compat/kube/internal/etcdproc"
	"etcdpp/tests/compat/kube/internal/report"
)

const (
	// archiveDelay is longer than a write takes to get into the archive.
	archiveDelay = 1500 * time.Millisecond
	churnPause   = 5 * time.Millisecond
)

// disaster is etcd with an archive, and all that lives on it.
type disaster struct {
	options
	archive   string
	etcds     []*etcdproc.Server
	kinds     []*kind
	informers []*informer
	results   *report.Report
}

// destroyAndRestore destroys all data of etcd twice, and restores it as
// docs/emergencies/restore.md says. The API server and its informers run on. In the end
// each cache must hold what etcd holds.
func destroyAndRestore(ctx context.Context, o options, results *report.Report) error {
	d := &disaster{options: o, archive: filepath.Join(o.work, "archive"), results: results}
	d.etcdFlags = []string{"--archive-to=" + d.archive}
	etcds, api, err := startBoth(ctx, d.options)
	if err != nil {
		return err
	}
	defer killAll(etcds)
	defer api.stop()
	d.etcds = etcds
	if d.kinds, err = openKinds(ctx, api.config); err != nil {
		return err
	}
	if err := writeAll(ctx, d.kinds, o.objects, o.workers); err != nil {
		return err
	}
	for _, k := range d.kinds {
		i, err := inform(ctx, k)
		if err != nil {
			return err
		}
		d.informers = append(d.informers, i)
	}
	if err := d.loseUnderWrites(ctx); err != nil {
		return err
	}
	return d.goBack(ctx)
}

// loseUnderWrites restores the newest state. Clients write all the while.
func (d *disaster) loseUnderWrites(ctx context.Context) error {
	churning, stop := context.WithCancel(ctx)
	defer stop()
	var group sync.WaitGroup
	for _, k := range d.kinds {
		group.Go(func() { k.churn(churning, d.objects) })
	}
	time.Sleep(archiveDelay)
	if err := d.destroy(ctx); err != nil {
		return err
	}
	time.Sleep(archiveDelay)
	stop()
	group.Wait()
	time.Sleep(archiveDelay) // the API server may still carry out what was cut off
	return d.compareAll(ctx, "lost under writes", nil)
}

// goBack restores the state before many changes that the caches have seen.
func (d *disaster) goBack(ctx context.Context) error {
	var before []versions
	for _, k := range d.kinds {
		stored, err := storedVersions(ctx, d.etcds[0].Endpoint(), k)
		if err != nil {
			return err
		}
		before = append(before, stored)
	}
	time.Sleep(archiveDelay)
	good := time.Now().UTC().Format(time.RFC3339)
	time.Sleep(archiveDelay)
	for _, k := range d.kinds {
		if err := k.spoil(ctx, d.objects); err != nil {
			return err
		}
	}
	if err := d.compareAll(ctx, "changed", nil); err != nil {
		return err
	}
	time.Sleep(archiveDelay)
	if err := d.destroy(ctx, "--to="+good); err != nil {
		return err
	}
	return d.compareAll(ctx, "set back", before)
}

// settings returns what /etc/default/etcd would hold on the host of member i.
func (d *disaster) settings(i int) []byte {
	return fmt.Appendf(nil, `ETCD_NAME=%s
ETCD_DATA_DIR=%s
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:%d
ETCD_INITIAL_CLUSTER=%s
ETCD_ARCHIVE_TO=%s
`, memberName(i), d.etcds[i].DataDir, d.etcds[i].PeerPort, initialCluster(d.etcds), d.archive)
}

// destroy kills all members, removes their data, types what the manual says, and
// waits until the API server writes again.
func (d *disaster) destroy(ctx context.Context, to ...string) error {
	begun := time.Now()
	killAll(d.etcds)
	for i, etcd := range d.etcds {
		if err := os.RemoveAll(filepath.Join(etcd.DataDir, "member")); err != nil {
			return err
		}
		settings := etcd.DataDir + ".default"
		if err := os.WriteFile(settings, d.settings(i), 0o600); err != nil {
			return err
		}
		arguments := append([]string{"archive", "restore", "--settings-from=" + settings}, to...)
		output, err := etcdproc.Run(ctx, filepath.Join(filepath.Dir(d.etcd), "etcdutl"), arguments...)
		if err != nil {
			return err
		}
		if _, summary, ok := strings.Cut(output, "\nRestored "); ok && i == 0 {
			fmt.Print("Restored ", summary)
		}
	}
	if err := startAll(d.etcds); err != nil {
		return err
	}
	restored := time.Since(begun)
	name := fmt.Sprintf("after-%d", begun.Unix())
	if err := d.kinds[0].create(ctx, name); err != nil {
		return err
	}
	written := time.Since(begun)
	if err := d.kinds[0].remove(ctx, name); err != nil {
		return err
	}
	d.results.Pass("etcd was destroyed and restored under the API server",
		fmt.Sprintf("it serves after %s, the API server writes after %s",
			restored.Round(time.Millisecond), written.Round(time.Millisecond)))
	return nil
}

// compareAll compares what etcd holds with what each cache shows, and with `want`
// if that is given.
func (d *disaster) compareAll(ctx context.Context, when string, want []versions) error {
	for i, k := range d.kinds {
		stored, err := storedVersions(ctx, d.etcds[0].Endpoint(), k)
		if err != nil {
			return err
		}
		if want != nil {
			d.results.Outcome(when+": "+k.name+" are as they were", "", want[i].compare(stored))
		}
		count := fmt.Sprintf("%d objects", len(stored))
		d.results.Outcome(when+": the informer of "+k.name+" is right", count,
			d.informers[i].waitFor(catchUpLimit, stored))
		for _, way := range []struct {
			name    string
			options metav1.ListOptions
		}{
			{"a consistent list", wholeList()},
			{"a list from the cache", metav1.ListOptions{ResourceVersion: "0"}},
			{"a list in pages", metav1.ListOptions{Limit: pageSize}},
		} {
			listed, err := k.listedVersions(ctx, way.options)
			if err == nil {
				err = stored.compare(listed)
			}
			d.results.Outcome(when+": "+way.name+" of "+k.name+" is right", "", err)
		}
	}
	return nil
}

// churn updates, creates and deletes objects until ctx ends. What fails while etcd
// is away is left.
func (k *kind) churn(ctx context.Context, objects int) {
	for i := 0; ctx.Err() == nil; i++ {
		name := fmt.Sprintf("churn-%05d", i)
		_, _ = k.client.Create(ctx, k.object(name, "churn"), metav1.CreateOptions{})
		_ = k.relabel(ctx, fmt.Sprintf("object-%05d", i%objects), i)
		if i%2 == 0 {
			_ = k.client.Delete(ctx, name, deleteAtOnce())
		}
		time.Sleep(churnPause)
	}
}

// spoil deletes a third of the objects, changes another third and adds as many.
func (k *kind) spoil(ctx context.Context, objects int) error {
	for i := range objects {
		name := fmt.Sprintf("object-%05d", i)
		var err error
		switch {
		case i%10 == 9: // deleted in its life
		case i%3 == 0:
			err = k.client.Delete(ctx, name, deleteAtOnce())
		case i%3 == 1:
			err = k.relabel(ctx, name, objects)
		default:
			_, err = k.client.Create(ctx, k.object("spoilt-"+name, "spoilt"), metav1.CreateOptions{})
		}
		if err != nil {
			return fmt.Errorf("%s/%s: %w", k.name, name, err)
		}
	}
	return nil
}

func (k *kind) relabel(ctx context.Context, name string, value int) error {
	body := fmt.Appendf(nil, `{"metadata":{"labels":{"%s":"%d"}}}`, label, value)
	_, err := k.client.Patch(ctx, name, types.MergePatchType, body, metav1.PatchOptions{})
	return err
}

// deleteAtOnce is for Pods, which else wait for their kubelet.
func deleteAtOnce() metav1.DeleteOptions {
	atOnce := int64(0)
	return metav1.DeleteOptions{GracePeriodSeconds: &atOnce}
}
