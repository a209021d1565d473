package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"etcdpp/tests/compat/internal/wait"
)

// CompareBuckets stops the members once they have applied the same entries, and compares
// these buckets of their dbs byte for byte. An empty bucket is an error.
func (c *Cluster) CompareBuckets(buckets ...string) error {
	if err := c.WaitApplied(); err != nil {
		return err
	}
	for _, member := range c.Members {
		if err := member.Stop(); err != nil {
			return err
		}
	}
	var all []error
	for _, bucket := range buckets {
		all = append(all, c.compare(bucket))
	}
	return errors.Join(all...)
}

// WaitApplied waits until all members have applied the same, and for a second no
// more. (HashKV, which other tools wait for, knows nothing of users.)
func (c *Cluster) WaitApplied() error {
	last, same := "", 0
	return wait.Until(ReadyWithin, 200*time.Millisecond, func() error {
		var now []string
		for _, member := range c.Members {
			index, err := member.Metric("etcd_server_proposals_applied_total")
			if err != nil {
				return err
			}
			now = append(now, index)
		}
		if slices.Min(now) == last && slices.Max(now) == last {
			same++
		} else {
			same = 0
		}
		last = now[0]
		if same < 5 {
			return fmt.Errorf("the members have applied %v", now)
		}
		return nil
	})
}

// compare reads a bucket of each member's db, now that they have stopped.
func (c *Cluster) compare(bucket string) error {
	var first map[string][]byte
	for i, member := range c.Members {
		records, err := read(filepath.Join(member.DataDir, "member", "snap", "db"), bucket)
		if err == nil && i > 0 {
			err = difference(first, records)
		}
		if err != nil {
			return fmt.Errorf("bucket %s of %s: %w", bucket, member.Name, err)
		}
		first = records
	}
	fmt.Printf("  %s: %d records, equal on all members\n", bucket, len(first))
	return nil
}

func read(path, bucket string) (map[string][]byte, error) {
	db, err := bbolt.Open(path, 0o400, &bbolt.Options{ReadOnly: true, Timeout: 5 * time.Second})
	if err != nil {
		return nil, err
	}
	defer db.Close()
	records := map[string][]byte{}
	err = db.View(func(tx *bbolt.Tx) error {
		b := tx.Bucket([]byte(bucket))
		if b == nil {
			return errors.New("it is missing")
		}
		return b.ForEach(func(k, v []byte) error {
			records[string(k)] = bytes.Clone(v)
			return nil
		})
	})
	if err == nil && len(records) == 0 {
		err = errors.New("it is empty: there is nothing to compare")
	}
	return records, err
}

func difference(a, b map[string][]byte) error {
	for key, value := range a {
		other, ok := b[key]
		if !ok {
			return fmt.Errorf("%q is missing", key)
		}
		if !bytes.Equal(value, other) {
			return fmt.Errorf("%q: %x, and %x in m0", key, other, value)
		}
	}
	if len(a) != len(b) {
		return fmt.Errorf("%d records, and %d in m0", len(b), len(a))
	}
	return nil
}
