package server

import (
	"context"
	"errors"
	"net"
	"os"
)

// notifySystemd reports the start to a unit of Type=notify, as sd_notify(3) describes.
func notifySystemd(ctx context.Context) error {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return nil
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unixgram", socket)
	if err != nil {
		return err
	}
	_, err = conn.Write([]byte("READY=1"))
	return errors.Join(err, conn.Close())
}
