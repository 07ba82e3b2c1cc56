package render_test

import (
	"errors"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// user33Reads is u::rw,u:33:r,g::-,m::r,o::- as the kernel stores it.
const user33Reads = "\x02\x00\x00\x00" + "\x01\x00\x06\x00\xff\xff\xff\xff" + "\x02\x00\x04\x00\x21\x00\x00\x00" +
	"\x04\x00\x00\x00\xff\xff\xff\xff" + "\x10\x00\x04\x00\xff\xff\xff\xff" + "\x20\x00\x00\x00\xff\xff\xff\xff"

func TestRender_KeepsTheAccessControlList_AndAddsNone(t *testing.T) {
	const access = "system.posix_acl_access"
	f := start(t)
	f.publish("secret")
	with, without := f.write("with", ""), f.write("without", "")
	require.NoError(t, os.Chmod(without, 0o640))
	err := unix.Setxattr(with, access, []byte(user33Reads), 0)
	if errors.Is(err, errors.ErrUnsupported) {
		t.Skip("the file system has no access control lists")
	}
	require.NoError(t, err)
	require.NoError(t, unix.Setxattr(f.dir, "system.posix_acl_default", []byte(user33Reads), 0))
	f.OK("render", "--once", "--data-id", "shop.txt", with)
	f.OK("render", "--once", "--data-id", "shop.txt", without)

	acl := make([]byte, len(user33Reads))
	_, err = unix.Getxattr(with, access, acl)
	require.NoError(t, err)
	require.Equal(t, user33Reads, string(acl))
	_, err = unix.Getxattr(without, access, acl)
	require.ErrorIs(t, err, unix.ENODATA)
}
