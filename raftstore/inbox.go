package raftstore

import (
	"context"
	"errors"
	"strconv"

	"github.com/hashicorp/raft"
)

var errLateTimeoutNow = errors.New("the term of the request to start an election is over")

// timeoutNow returns a request to start an election that is valid only during a term. The message has no field for a
// term, so it takes the place of the sender's address, which the library does not read here.
func timeoutNow(sender raft.ServerID, term uint64) *raft.TimeoutNowRequest {
	return &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(sender), Addr: strconv.AppendUint(nil, term, 10),
	}}
}

// termOf returns the term of a request from [timeoutNow]. Those of release 0.7.0 have none.
func termOf(rpc raft.RPC) (term uint64, ok bool) {
	request, ok := rpc.Command.(*raft.TimeoutNowRequest)
	if !ok {
		return 0, false
	}
	term, err := strconv.ParseUint(string(request.Addr), 10, 64)
	return term, err == nil
}

// inbox passes requests to the library's main loop. It refuses a TimeoutNow of an earlier term, with which the library
// would depose the winner of a later election.
type inbox struct {
	ownCh  chan raft.RPC   // requests of this node to itself
	outCh  chan raft.RPC   // unbuffered: the main loop takes a request after it has finished the previous one
	ctx    context.Context // ends when the transport closes
	cancel context.CancelFunc
}

func newInbox() *inbox {
	b := &inbox{ownCh: make(chan raft.RPC), outCh: make(chan raft.RPC)}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	return b
}

// run passes on the requests of other nodes and of this one, until the transport closes.
func (b *inbox) run(peersCh <-chan raft.RPC, currentTerm func() uint64) {
	for {
		var rpc raft.RPC
		select {
		case rpc = <-peersCh:
		case rpc = <-b.ownCh:
		case <-b.ctx.Done():
			return
		}
		if term, ok := termOf(rpc); ok {
			// The main loop may still be writing the term of a vote to disk. An empty request waits for that.
			b.send(b.outCh, nil)
			if term != currentTerm() {
				rpc.Respond(nil, errLateTimeoutNow)
				continue
			}
		}
		select {
		case b.outCh <- rpc:
		case <-b.ctx.Done():
		}
	}
}

// send hands over a request whose answer is not needed.
func (b *inbox) send(ch chan<- raft.RPC, command any) {
	select {
	case ch <- raft.RPC{Command: command, RespChan: make(chan raft.RPCResponse, 1)}:
	case <-b.ctx.Done():
	}
}
