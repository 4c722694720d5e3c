package main

import (
	"bytes"
	"context"
	"io"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// A recorder answers each call with one empty message, and notes the method.
type recorder map[string]bool

func (r recorder) Invoke(_ context.Context, method string, _, _ any, _ ...grpc.CallOption) error {
	r[method] = true
	return nil
}

func (r recorder) NewStream(_ context.Context, _ *grpc.StreamDesc, method string, _ ...grpc.CallOption) (grpc.ClientStream, error) {
	r[method] = true
	return &oneMessage{}, nil
}

type oneMessage struct {
	grpc.ClientStream
	received bool
}

func (*oneMessage) SendMsg(any) error { return nil }
func (*oneMessage) CloseSend() error  { return nil }

func (s *oneMessage) RecvMsg(any) error {
	if s.received {
		return io.EOF
	}
	s.received = true
	return nil
}

func TestEveryRpcHasARow(t *testing.T) {
	called := recorder{}
	for _, row := range calls {
		row.call(caller{t.Context(), called, 1, 1})
	}
	rpcs := 0
	for _, name := range []protoreflect.FullName{"etcdserverpb", "v3lockpb", "v3electionpb"} {
		protoregistry.GlobalFiles.RangeFilesByPackage(name, func(file protoreflect.FileDescriptor) bool {
			for i := range file.Services().Len() {
				service := file.Services().Get(i)
				for j := range service.Methods().Len() {
					rpcs++
					if method := "/" + string(service.FullName()) + "/" + string(service.Methods().Get(j).Name()); !called[method] {
						t.Errorf("%s has no row", method)
					}
				}
			}
			return true
		})
	}
	if rpcs != len(called) {
		t.Errorf("%d RPCs, of which %d were called", rpcs, len(called))
	}
}

func TestInputsFollowTheSeed(t *testing.T) {
	draw := func(from uint64) []byte {
		*seed = from
		if !bytes.Equal(key("/", 1), key("/", 1)) || bytes.Compare(key("/", 9), key("/", 10)) >= 0 {
			t.Errorf("seed %d: keys do not sort by their number", from)
		}
		n := sizes(1000)
		if n[0] < 800 || n[0] > 1200 || n[1] != 10*n[0] {
			t.Errorf("seed %d: sizes %v", from, n)
		}
		return append(text(1, n[0]), noise(1, 10)...)
	}
	if !bytes.Equal(draw(1), draw(1)) || bytes.Equal(draw(1), draw(2)) {
		t.Error("the inputs do not depend on the seed alone")
	}
}
