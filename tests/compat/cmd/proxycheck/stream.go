package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// watch is what a client knows of one of its watches.
type watch struct {
	request   *pb.WatchCreateRequest
	id        int64
	next      int64           // The client would resume the watch at this revision.
	last      int64           // This is the revision of the last event.
	events    []*mvccpb.Event // These events have not been compared yet.
	fragments []*mvccpb.Event
	compacted int64
}

// stream is a client's Watch stream. It checks the order of events and progress notifications.
// Like etcd's client, it resumes its watches if the stream breaks.
type stream struct {
	side                         *side
	requiresLeader, isHalfClosed bool

	watches map[int64]*watch // The key is the id on the current gRPC stream.
	lost    []*watch         // These watches have yet to be resumed.
	broken  error            // This is the last error that broke the stream.

	grpc      pb.Watch_WatchClient
	cancel    context.CancelFunc
	responses chan received
	answer    *pb.WatchResponse // This is the answer to the last creation or cancellation.
}

type received struct {
	response *pb.WatchResponse
	err      error
}

// do runs the operation on an open stream, and again if the stream breaks meanwhile.
func (s *stream) do(operation func() error) error {
	for deadline := time.Now().Add(callTimeout); ; time.Sleep(20 * time.Millisecond) {
		err := s.open()
		if err == nil {
			err = operation()
		}
		if err == nil {
			return nil
		}
		if status.Code(err) != codes.Unavailable || time.Now().After(deadline) {
			return fmt.Errorf("watching %s: %w", s.side.name, err)
		}
		s.broken = err
		s.close()
		delete(s.side.tokens, "user")
	}
}

func (s *stream) open() (err error) {
	if s.grpc != nil {
		return nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	if s.requiresLeader {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	if ctx, err = s.side.login(ctx, "user"); err != nil {
		return err
	}
	if s.grpc, err = s.side.Watch.Watch(ctx); err != nil {
		return err
	}
	s.watches, s.responses = map[int64]*watch{}, make(chan received)
	go receive(ctx, s.grpc, s.responses)
	for ; len(s.lost) > 0; s.lost = s.lost[1:] {
		if err := s.create(s.lost[0]); err != nil {
			return err
		}
		if s.answer.Canceled {
			return fmt.Errorf("a watch could not resume: %v", s.answer)
		}
	}
	if s.isHalfClosed {
		return s.grpc.CloseSend()
	}
	return nil
}

// receive reads only as fast as the test waits for responses, so the client is often a slow one.
func receive(ctx context.Context, from pb.Watch_WatchClient, to chan<- received) {
	for err := error(nil); err == nil; {
		var response *pb.WatchResponse
		response, err = from.Recv()
		select {
		case to <- received{response, err}:
		case <-ctx.Done():
			return
		}
	}
}

func (s *stream) close() {
	if s.cancel != nil {
		s.cancel()
	}
	for _, w := range s.watches {
		w.fragments = nil
		s.lost = append(s.lost, w)
	}
	s.grpc, s.watches = nil, nil
}

// ask sends a request and waits for the answer. If sending fails, the reason is received.
func (s *stream) ask(request *pb.WatchRequest) error {
	s.answer = nil
	_ = s.grpc.Send(request)
	return s.await(func() bool { return s.answer != nil }, nil)
}

func (s *stream) create(w *watch) error {
	request := proto.CloneOf(w.request)
	request.StartRevision = w.next
	err := s.ask(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}})
	if err == nil && isInvalidToken(s.answer.CancelReason) {
		err = status.Error(codes.Unavailable, s.answer.CancelReason)
	}
	if err != nil || s.answer.Canceled {
		return err
	}
	if w.next == 0 {
		w.next = s.answer.Header.Revision + 1
	}
	w.id = s.answer.WatchId
	s.watches[w.id] = w
	return nil
}

// remove cancels the watch, unless sync has already done so.
func (s *stream) remove(w *watch) error {
	if s.watches[w.id] != w {
		return nil
	}
	request := &pb.WatchCancelRequest{WatchId: w.id}
	if err := s.ask(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: request}}); err != nil {
		return err
	}
	if !s.answer.Canceled || s.answer.WatchId != w.id {
		return fmt.Errorf("the answer to canceling watch %d is %v", w.id, s.answer)
	}
	delete(s.watches, w.id)
	return nil
}

func (s *stream) requestProgress() {
	if !s.isHalfClosed && s.grpc != nil {
		request := &pb.WatchProgressRequest{}
		_ = s.grpc.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: request}})
	}
}

// sync waits until each watch has had all events up to the revision, or is compacted. Like etcd's
// client, it cancels compacted watches: a Go member reports no progress while the stream has one.
func (s *stream) sync(revision int64) error {
	isCompacted := func(w *watch) bool { return w.compacted != 0 && !s.isHalfClosed }
	isLate := func(w *watch) bool { return w.compacted == 0 && w.next <= revision }
	for {
		s.requestProgress()
		err := s.await(func() bool {
			return s.find(isCompacted) != nil || s.find(isLate) == nil
		}, s.requestProgress)
		compacted := s.find(isCompacted)
		if err != nil || compacted == nil {
			return err
		}
		if err := s.remove(compacted); err != nil {
			return err
		}
	}
}

// find returns any watch that matches, or nil.
func (s *stream) find(matches func(*watch) bool) *watch {
	for _, w := range s.watches {
		if matches(w) {
			return w
		}
	}
	return nil
}

// await handles responses until the condition holds. It calls `nudge` whenever nothing arrives.
func (s *stream) await(condition func() bool, nudge func()) error {
	timeout := time.After(callTimeout)
	for !condition() {
		select {
		case got := <-s.responses:
			if got.err != nil {
				return got.err
			}
			if err := s.handle(got.response); err != nil {
				return fmt.Errorf("%w: %.300v", err, got.response.String())
			}
		case <-time.After(50 * time.Millisecond):
			if nudge != nil {
				nudge()
			}
		case <-timeout:
			return errors.New("the expected response does not come")
		}
	}
	return nil
}

func (s *stream) handle(response *pb.WatchResponse) error {
	w := s.watches[response.WatchId]
	switch {
	case response.Created, response.Canceled && response.CompactRevision == 0:
		s.answer = response
	case response.WatchId == clientv3.InvalidWatchID:
		for _, w := range s.watches {
			if err := w.noteProgress(response.Header.Revision); err != nil {
				return err
			}
		}
	case w == nil:
		return errors.New("the response is for an unknown watch")
	case response.Canceled:
		w.compacted = response.CompactRevision
	case len(response.Events) == 0 && !w.request.ProgressNotify:
		return errors.New("the watch has not asked for notifications")
	case len(response.Events) == 0:
		return w.noteProgress(response.Header.Revision)
	default:
		return w.noteEvents(response)
	}
	return nil
}

func (w *watch) noteProgress(revision int64) error {
	if w.compacted != 0 {
		return nil
	}
	if revision < w.last {
		return fmt.Errorf("progress follows an event of revision %d", w.last)
	}
	w.next = max(w.next, revision+1)
	return nil
}

func (w *watch) noteEvents(response *pb.WatchResponse) error {
	if response.Events[0].Kv.ModRevision < w.next {
		return fmt.Errorf("the watch had already reached revision %d", w.next-1)
	}
	if w.fragments = append(w.fragments, response.Events...); response.Fragment {
		return nil
	}
	w.events, w.fragments = append(w.events, w.fragments...), nil
	w.last = w.events[len(w.events)-1].Kv.ModRevision
	w.next = w.last + 1
	return nil
}
