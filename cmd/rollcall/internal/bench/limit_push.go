package bench

import (
	"context"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	"rollcall/internal/wire"
)

// broadcast is a bare server for pushes. At each registration one loop sends the same message,
// encoded and compressed once, to all subscribers. It reads acknowledgements and ignores them.
type broadcast struct {
	push *wire.Payload

	mu          sync.Mutex
	streams     map[string]grpc.ServerStream // by the address of the client
	subscribers []grpc.ServerStream
	prepared    *grpc.PreparedMsg // nil before the first stream
}

func newBroadcast(push []byte) *broadcast {
	return &broadcast{
		push:    &wire.Payload{Type: wire.TypeNotifySubscriber, ClientIP: "127.0.0.1", Body: [][]byte{push}},
		streams: make(map[string]grpc.ServerStream),
	}
}

func (b *broadcast) serve(_ any, stream grpc.ServerStream) error {
	if method, _ := grpc.MethodFromServerStream(stream); method == streamMethod {
		return b.listen(stream)
	}
	q := new(wire.Payload)
	if err := stream.RecvMsg(q); err != nil {
		return err
	}
	b.mu.Lock()
	own := b.streams[clientOf(stream.Context())]
	if q.Type == wire.TypeSubscribeService && own != nil {
		b.subscribers = append(b.subscribers, own)
	}
	subscribers, prepared := b.subscribers, b.prepared
	b.mu.Unlock()
	switch {
	case own == nil && q.Type != wire.TypeServerCheck:
		return stream.SendMsg(wire.Unregistered())
	case q.Type == wire.TypeInstance || q.Type == wire.TypeBatchInstance:
		for _, s := range subscribers {
			_ = s.SendMsg(prepared) // the load generator notices a missing push
		}
	}
	return stream.SendMsg(wire.HealthCheckAnswer())
}

// listen reads the stream of a client until it ends.
func (b *broadcast) listen(stream grpc.ServerStream) (err error) {
	b.mu.Lock()
	b.streams[clientOf(stream.Context())] = stream
	if b.prepared == nil {
		b.prepared = new(grpc.PreparedMsg)
		err = b.prepared.Encode(stream, b.push)
	}
	b.mu.Unlock()
	for p := new(wire.Payload); err == nil; {
		err = stream.RecvMsg(p)
	}
	return err
}

func clientOf(ctx context.Context) string {
	p, _ := peer.FromContext(ctx) // each call of a server has one
	return p.Addr.String()
}
