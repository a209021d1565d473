package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand"
	"net/http"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/emptypb"

	"etcdpp/tests/compat/internal/client"
)

const (
	callers   = 32
	callLimit = 30 * time.Second
)

// gatewayPaths are for the requests that are sometimes sent as JSON, with all their empty fields.
var gatewayPaths = map[protoreflect.Name]string{
	"PutRequest":                     "/v3/kv/put",
	"DeleteRangeRequest":             "/v3/kv/deleterange",
	"TxnRequest":                     "/v3/kv/txn",
	"AuthRoleGrantPermissionRequest": "/v3/auth/role/grant",
}

// expectedErrors follow from what a request asks for, however it is encoded.
var expectedErrors = []error{
	rpctypes.ErrGRPCKeyNotFound, rpctypes.ErrGRPCDuplicateKey, rpctypes.ErrGRPCLeaseNotFound,
	rpctypes.ErrGRPCLeaseExist, rpctypes.ErrGRPCUserAlreadyExist, rpctypes.ErrGRPCUserNotFound,
	rpctypes.ErrGRPCRoleAlreadyExist, rpctypes.ErrGRPCRoleNotFound, rpctypes.ErrGRPCRoleNotGranted,
	rpctypes.ErrGRPCPermissionNotGranted,
}

func isExpected(err error) bool {
	return slices.ContainsFunc(expectedErrors, func(one error) bool { return errors.Is(err, one) })
}

// sender sends requests to one member, and counts their outcomes.
type sender struct {
	raw      *client.Raw
	http     http.Client
	endpoint string
	encoder  encoder // its generator also seeds those of the callers

	mutex           sync.Mutex
	sent, succeeded map[string]int // by path
}

func newSender(endpoint string, oddities []oddity, rng *rand.Rand) (*sender, error) {
	raw, err := client.NewRaw(endpoint)
	return &sender{raw: raw, endpoint: endpoint, encoder: encoder{rng, oddities},
		http: http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: callers}},
		sent: map[string]int{}, succeeded: map[string]int{}}, err
}

// sendRandom sends the same requests for the same seed, but their order is up to the scheduler.
func (s *sender) sendRandom(count int) error {
	failures := make([]error, callers)
	var running sync.WaitGroup
	for caller := range callers {
		e := encoder{rand.New(rand.NewSource(s.encoder.rng.Int63())), s.encoder.oddities}
		running.Go(func() {
			for i := caller; i < count && failures[caller] == nil; i += callers {
				failures[caller] = s.sendOne(e)
			}
		})
	}
	running.Wait()
	if first := slices.IndexFunc(failures, func(err error) bool { return err != nil }); first >= 0 {
		return failures[first]
	}
	return nil
}

func (s *sender) sendOne(e encoder) (err error) {
	ctx, cancel := client.Timeout(callLimit)
	defer cancel()
	request := generator{e.rng}.request()
	path := gatewayPaths[request.ProtoReflect().Descriptor().Name()]
	if path != "" && e.rng.Intn(10) == 0 {
		err = s.post(ctx, path, request)
	} else {
		path = methodOf(request)
		err = s.call(ctx, e, request, &emptypb.Empty{})
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.sent[path]++
	if err == nil {
		s.succeeded[path]++
	} else if !isExpected(err) {
		return fmt.Errorf("%s {%v}: %w", path, request, err)
	}
	return nil
}

func methodOf(request proto.Message) string {
	message := request.ProtoReflect().Descriptor()
	services := message.ParentFile().Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			if methods.Get(j).Input() == message {
				return fmt.Sprintf("/%s/%s", services.Get(i).FullName(), methods.Get(j).Name())
			}
		}
	}
	panic("no method takes " + message.Name())
}

// call first makes sure that the encoding is legal, and means the request to Go.
func (s *sender) call(ctx context.Context, e encoder, request, response proto.Message) error {
	encoded := e.encode(request.ProtoReflect())
	decoded := request.ProtoReflect().New().Interface()
	err := proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(encoded, decoded)
	if err != nil || !proto.Equal(request, decoded) {
		panic(fmt.Sprintf("%x does not encode {%v}: %v", encoded, request, err))
	}
	return s.raw.Conn.Invoke(ctx, methodOf(request), client.Encoded(encoded), response,
		client.SendEncoded)
}

func (s *sender) post(ctx context.Context, path string, request proto.Message) error {
	body, err := protojson.MarshalOptions{EmitDefaultValues: true}.Marshal(request)
	if err != nil {
		return err
	}
	url := "http://" + s.endpoint + path
	post, err := http.NewRequestWithContext(ctx, "POST", url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	answer, err := s.http.Do(post)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if body, err = io.ReadAll(answer.Body); err != nil || answer.StatusCode == http.StatusOK {
		return err
	}
	refusal := struct {
		Code    codes.Code
		Message string
	}{codes.Unknown, string(body)}
	_ = json.Unmarshal(body, &refusal) // any other text is an unexpected error as it is
	return status.Error(refusal.Code, refusal.Message)
}

// compact writes a key first, so that there is a revision to compact.
func (s *sender) compact() error {
	ctx, cancel := client.Timeout(callLimit)
	defer cancel()
	var put pb.PutResponse
	if err := s.call(ctx, s.encoder, &pb.PutRequest{Key: []byte("round")}, &put); err != nil {
		return err
	}
	compaction := &pb.CompactionRequest{Revision: put.Header.Revision - 1,
		Physical: s.encoder.rng.Intn(2) == 0}
	return s.call(ctx, s.encoder, compaction, &emptypb.Empty{})
}

// switchAuth sends the requests that cannot go beside others.
func (s *sender) switchAuth() error {
	ctx, cancel := client.Timeout(callLimit)
	defer cancel()
	var login pb.AuthenticateResponse
	for _, request := range []proto.Message{
		&pb.AuthUserAddRequest{Name: "root", Password: "secret"},
		&pb.AuthRoleAddRequest{Name: "root"},
		&pb.AuthUserGrantRoleRequest{User: "root", Role: "root"},
		&pb.AuthEnableRequest{},
	} {
		if err := s.call(ctx, s.encoder, request, &emptypb.Empty{}); err != nil {
			return err
		}
	}
	err := s.call(ctx, s.encoder, &pb.AuthenticateRequest{Name: "root", Password: "secret"}, &login)
	if err != nil {
		return err
	}
	ctx = metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, login.Token)
	return s.call(ctx, s.encoder, &pb.AuthDisableRequest{}, &emptypb.Empty{})
}

// checkCounts fails if many requests of some kind never had an effect to compare.
func (s *sender) checkCounts() error {
	total := 0
	for _, path := range slices.Sorted(maps.Keys(s.sent)) {
		if s.sent[path] >= 100 && s.succeeded[path] == 0 {
			return fmt.Errorf("none of %d requests to %s succeeded", s.sent[path], path)
		}
		total += s.succeeded[path]
	}
	fmt.Printf("  %d requests to %d methods and routes succeeded\n", total, len(s.succeeded))
	return nil
}
