package peers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/service/registry"
)

// archive saves and restores persistent data; see raftstore.Store.
type archive interface {
	WaitConsistent(ctx context.Context) error
	Save(w io.Writer) (raftstore.Backup, error)
	DryRun(r io.Reader) (raftstore.Backup, raftstore.BackupChange, error)
	Restore(ctx context.Context, r io.Reader, keep ...string) (raftstore.Backup, raftstore.BackupChange, error)
}

// leaders have another node restore a backup.
type leaders interface {
	restoreOn(ctx context.Context, node string, content io.Reader, keep []string) error
}

// Backups saves all persistent data to a stream and restores it from one, whichever node is
// asked. Safe for concurrent use.
type Backups struct {
	store   archive
	leaders leaders // nil on a standalone node
}

// NewBackups returns the backups of a store. cluster is nil on a standalone node.
func NewBackups(store archive, cluster *Cluster) *Backups {
	b := &Backups{store: store}
	if cluster != nil {
		b.leaders = cluster.client
	}
	return b
}

const (
	restoreTimeout = 2 * time.Minute
	restoreRetry   = 100 * time.Millisecond // while leadership moves
	restoreChunk   = 256 << 10
	keepHeader     = "restore-keeps" // the collections that stay
)

// Save writes a backup of all writes that any node has acknowledged before the call; with
// stale, of the data that this node has, without asking another one. It blocks while w
// accepts the data. After an error the output is useless; ErrNoLeader means that nothing was
// written.
func (b *Backups) Save(ctx context.Context, w io.Writer, stale bool) error {
	if !stale {
		err := b.store.WaitConsistent(ctx)
		if errors.Is(err, consistency.ErrNoLeader) {
			err = fmt.Errorf("%w; with stale=true this node gives what it has", err)
		}
		if err != nil {
			return err
		}
	}
	_, err := b.store.Save(w)
	return err
}

// Restore replaces the persistent data of all nodes by a backup, and returns when this node
// shows it. With dryRun it only reports what would change. A damaged file changes nothing;
// the error is a *naming.InvalidError then. Restore blocks while r is read, and for two
// minutes at most after that. The collections in keep stay as they are.
func (b *Backups) Restore(ctx context.Context, r io.Reader, dryRun bool, keep ...string) (api.Restored, error) {
	if err := b.store.WaitConsistent(ctx); err != nil {
		return api.Restored{}, err
	}
	restore := b.replace
	if dryRun {
		restore = func(_ context.Context, r io.Reader, _ []string) (raftstore.Backup, raftstore.BackupChange, error) {
			return b.store.DryRun(r)
		}
	}
	saved, change, err := restore(ctx, r, keep)
	return api.Restored{DryRun: dryRun, Snapshot: DescribeBackup(saved), Change: api.BackupChange(change)}, err
}

// DescribeBackup returns the description of a backup for operators.
func DescribeBackup(b raftstore.Backup) api.Backup {
	return api.Backup{
		Bytes: b.Bytes, Format: b.Format, Index: b.Index, Time: b.Time, Cluster: b.Cluster,
		Services: b.Services, Instances: b.Instances, Namespaces: b.Namespaces,
		Settings: b.Records[consistency.CollectionSettings], Clusters: b.Records[consistency.CollectionClusters],
		Overrides: b.Records[consistency.CollectionOverrides], Switches: b.Records[registry.CollectionSwitches], Recorded: b.Records[registry.CollectionNamespaces],
	}
}

// replace makes a backup the persistent data of all nodes. It retries while leadership
// changes.
func (b *Backups) replace(ctx context.Context, r io.Reader, keep []string) (saved raftstore.Backup, change raftstore.BackupChange, err error) {
	file, err := io.ReadAll(r)
	if err != nil {
		return saved, change, fmt.Errorf("receive the backup: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()
	for {
		saved, change, err = b.restore(ctx, file, keep)
		if err == nil {
			if err = b.store.WaitConsistent(ctx); err != nil {
				err = fmt.Errorf("the backup is restored, but this node does not show it yet: %w", err)
			}
			return saved, change, err
		}
		if !errors.Is(err, consistency.ErrNoLeader) && !errors.Is(err, consistency.ErrUnreachable) {
			return saved, change, err
		}
		select {
		case <-time.After(restoreRetry):
		case <-ctx.Done():
			return saved, change, err
		}
	}
}

// restore makes one attempt, on this node or on the leader.
func (b *Backups) restore(ctx context.Context, file []byte, keep []string) (raftstore.Backup, raftstore.BackupChange, error) {
	saved, change, err := b.store.Restore(ctx, bytes.NewReader(file), keep...)
	redirect, ok := errors.AsType[*consistency.RedirectError](err)
	if !ok || b.leaders == nil {
		return saved, change, err
	}
	return saved, change, b.leaders.restoreOn(ctx, redirect.Node, bytes.NewReader(file), keep)
}

// restoreOn has a node restore the content.
func (c *client) restoreOn(ctx context.Context, node string, content io.Reader, keep []string) error {
	for _, collection := range keep {
		ctx = metadata.AppendToOutgoingContext(ctx, keepHeader, collection)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conn, err := c.conn(node)
	if err != nil {
		return err
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, "/"+serviceName+"/Restore")
	if err != nil {
		return fmt.Errorf("%w: node %s: %s", consistency.ErrUnreachable, node, status.Convert(err).Message())
	}
	chunk := make([]byte, restoreChunk)
	for {
		n, err := io.ReadFull(content, chunk)
		if n > 0 && stream.SendMsg(&peerpb.RestoreChunk{Content: chunk[:n]}) != nil {
			break // RecvMsg returns the reason
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			_ = stream.CloseSend()
			break
		}
		if err != nil {
			return err
		}
	}
	switch err := stream.RecvMsg(new(peerpb.RestoreReply)); status.Code(err) {
	case codes.OK:
		return nil
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled:
		return fmt.Errorf("%w: node %s did not answer: %s", consistency.ErrUnknownOutcome, node, status.Convert(err).Message())
	default:
		return callError(node, err)
	}
}

// restore serves restoreOn of another node.
func (s *Service) restore(stream grpc.ServerStream) error {
	keep := metadata.ValueFromIncomingContext(stream.Context(), keepHeader)
	if _, _, err := s.Persistent.Restore(stream.Context(), &chunks{stream: stream}, keep...); err != nil {
		return statusOf(err)
	}
	return stream.SendMsg(&peerpb.RestoreReply{})
}

// chunks is the content that another node sends, as an io.Reader.
type chunks struct {
	stream grpc.ServerStream
	rest   []byte
}

// Read implements io.Reader.
func (c *chunks) Read(p []byte) (int, error) {
	for len(c.rest) == 0 {
		chunk := new(peerpb.RestoreChunk)
		if err := c.stream.RecvMsg(chunk); err != nil {
			return 0, err
		}
		c.rest = chunk.GetContent()
	}
	n := copy(p, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}
