package main

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	maxStreams          = 4
	maxWatchesPerStream = 8
)

// streamPair is the same Watch stream on both sides.
type streamPair struct {
	direct, proxied *stream
	watches         []*watchPair
}

type watchPair struct {
	direct, proxied *watch
	sawFault        bool
}

func (s *streamPair) noteFault() {
	for _, w := range s.watches {
		w.sawFault = true
	}
}

// replaceStream opens a stream, and closes the oldest if there are too many. Some streams are
// half-closed after their only watch.
func (p *play) replaceStream() error {
	if len(p.streams) == maxStreams {
		p.streams[0].direct.close()
		p.streams[0].proxied.close()
		p.streams = p.streams[1:]
	}
	requiresLeader := p.oneIn(3)
	s := &streamPair{
		direct:  &stream{side: p.direct, requiresLeader: requiresLeader},
		proxied: &stream{side: p.proxied, requiresLeader: requiresLeader},
	}
	p.streams = append(p.streams, s)
	if len(p.streams) == 1 || !p.oneIn(3) {
		return nil
	}
	err := p.create(s, &pb.WatchCreateRequest{Key: []byte(markerKey), RangeEnd: []byte(forbiddenKey)})
	if err != nil {
		return err
	}
	for _, one := range []*stream{s.direct, s.proxied} {
		one.isHalfClosed = true
		_ = one.grpc.CloseSend()
	}
	return nil
}

// openStream returns a stream that takes requests.
func (p *play) openStream() (*streamPair, error) {
	for {
		open := slices.DeleteFunc(slices.Clone(p.streams), func(s *streamPair) bool { return s.direct.isHalfClosed })
		if len(open) > 0 {
			return open[p.random.Intn(len(open))], nil
		}
		if err := p.replaceStream(); err != nil {
			return nil, err
		}
	}
}

func (p *play) createWatch() error {
	s, err := p.openStream()
	if err != nil {
		return err
	}
	if len(s.watches) >= maxWatchesPerStream {
		return s.remove(s.watches[0])
	}
	request := &pb.WatchCreateRequest{Key: p.key(), RangeEnd: p.rangeEnd()}
	if p.oneIn(3) { // Most watches have no options, so that many of them can be shared.
		request.PrevKv, request.ProgressNotify, request.Fragment = p.oneIn(2), p.oneIn(2), p.oneIn(2)
		if p.oneIn(3) {
			request.Filters = append(request.Filters, pb.WatchCreateRequest_FilterType(p.random.Intn(2)))
		}
	}
	if p.oneIn(4) {
		request.WatchId = 1_000_000 + p.random.Int63n(2)
	}
	if p.oneIn(3) {
		request.StartRevision = p.someRevision()
	}
	if err := p.create(s, request); err != nil || request.StartRevision == 0 {
		return err
	}
	return p.syncWatches()
}

func (p *play) create(s *streamPair, request *pb.WatchCreateRequest) error {
	w := &watchPair{
		direct:  &watch{request: request, next: request.StartRevision},
		proxied: &watch{request: request, next: request.StartRevision},
	}
	if err := s.direct.do(func() error { return s.direct.create(w.direct) }); err != nil {
		return err
	}
	if err := s.proxied.do(func() error { return s.proxied.create(w.proxied) }); err != nil {
		return err
	}
	expected, got := s.direct.answer, s.proxied.answer
	keepOnlyRevision(expected.Header)
	keepOnlyRevision(got.Header)
	if s.proxied.broken != nil && request.WatchId == 0 {
		got.WatchId = expected.WatchId // A new stream counts from 0 again.
	}
	if !proto.Equal(expected, got) {
		return fmt.Errorf("watch %v\n  directly: %v\n  %s: %v", request, expected, p.proxied.name, got)
	}
	if !expected.Canceled {
		s.watches = append(s.watches, w)
	}
	return nil
}

func (p *play) cancelWatch() error {
	s, err := p.openStream()
	if err != nil || len(s.watches) == 0 {
		return err
	}
	return s.remove(s.watches[p.random.Intn(len(s.watches))])
}

func (s *streamPair) remove(w *watchPair) error {
	s.watches = slices.DeleteFunc(s.watches, func(other *watchPair) bool { return other == w })
	if err := s.direct.do(func() error { return s.direct.remove(w.direct) }); err != nil {
		return err
	}
	return s.proxied.do(func() error { return s.proxied.remove(w.proxied) })
}

// requestProgress does not wait for the answer, which therefore races with the next writes.
func (p *play) requestProgress() error {
	for _, s := range p.streams {
		s.direct.requestProgress()
		s.proxied.requestProgress()
	}
	return nil
}

// prepareSharedWatch sets a trap for the next fault: an old watch of a quiet key can't resume after
// a compaction, but a new watch of the same key must.
func (p *play) prepareSharedWatch() error {
	s, err := p.openStream()
	if err != nil {
		return err
	}
	request := &pb.WatchCreateRequest{Key: []byte(quietKey)}
	if err := p.create(s, request); err != nil {
		return err
	}
	for range 3 {
		if err := p.putMarker(); err != nil {
			return err
		}
	}
	if err := p.compactAt(p.revision); err != nil {
		return err
	}
	return p.create(s, request)
}

// awaitEvents compares the events so far. It requests no progress through the proxy, since that
// would refresh the revision of quiet watches.
func (p *play) awaitEvents() error {
	return p.compareWatches(func(s *streamPair) error {
		return s.proxied.await(func() bool {
			return !slices.ContainsFunc(s.watches, func(w *watchPair) bool {
				return w.proxied.compacted == 0 && len(w.proxied.events) < len(w.direct.events)
			})
		}, nil)
	})
}

// syncWatches compares the events up to the answer to a progress request.
func (p *play) syncWatches() error {
	return p.compareWatches(func(s *streamPair) error { return s.proxied.sync(p.revision) })
}

func (p *play) compareWatches(awaitProxied func(*streamPair) error) error {
	// A member reports no progress before each watch has reached its start revision.
	first := p.revision + 1
	for _, s := range p.streams {
		for _, w := range s.watches {
			first = max(first, w.direct.request.StartRevision)
		}
	}
	for p.revision < first {
		if err := p.putMarker(); err != nil {
			return err
		}
	}
	for _, s := range p.streams {
		if err := s.direct.do(func() error { return s.direct.sync(p.revision) }); err != nil {
			return err
		}
		if err := s.proxied.do(func() error { return awaitProxied(s) }); err != nil {
			return err
		}
		if err := p.compareStream(s); err != nil {
			return err
		}
	}
	return nil
}

func (p *play) compareStream(s *streamPair) error {
	// The gRPC proxy hides faults, unless the client must log in again or requires a leader.
	mayBreak := p.command == "gateway" || p.auth || s.proxied.requiresLeader
	if s.proxied.broken != nil && !mayBreak {
		return fmt.Errorf("a watch stream has broken: %w", s.proxied.broken)
	}
	for _, w := range slices.Clone(s.watches) {
		if err := w.compare(); err != nil {
			return fmt.Errorf("watch %v: %w", w.direct.request, err)
		}
		p.events += len(w.proxied.events)
		w.direct.events, w.proxied.events = nil, nil
		if w.proxied.compacted == 0 {
			continue
		}
		if s.proxied.isHalfClosed {
			return fmt.Errorf("a watch that had all events is compacted at %d", w.proxied.compacted)
		}
		if err := s.remove(w); err != nil {
			return err
		}
	}
	return nil
}

func (w *watchPair) compare() error {
	expected, got := w.direct, w.proxied
	if got.compacted != expected.compacted {
		// A client that had been connected to the failed member would have lost this watch, too.
		if w.sawFault && got.next < got.compacted {
			return nil
		}
		return fmt.Errorf("compacted at %d instead of %d, with %d as its next revision",
			got.compacted, expected.compacted, got.next)
	}
	if len(got.events) != len(expected.events) {
		return fmt.Errorf("%d events instead of %d", len(got.events), len(expected.events))
	}
	for i, event := range got.events {
		if !proto.Equal(event, expected.events[i]) {
			return fmt.Errorf("event %.200v instead of %.200v", event.String(), expected.events[i].String())
		}
	}
	return nil
}
