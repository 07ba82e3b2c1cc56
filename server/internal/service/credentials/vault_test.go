package credentials

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
)

// fixture keeps the data key as plain text.
type fixture struct {
	*consistency.Router
	store *storetest.Fake
	vault *Vault
}

func newFixture() *fixture {
	f := &fixture{store: storetest.NewFake()}
	f.Router = consistency.NewRouter(storetest.NewFake(), f.store)
	f.vault = New(f, f, problem.NewReporter(nil))
	f.Watch(f.vault.Changed)
	return f
}

func (f *fixture) DataKey() (secret []byte, version uint64, err error) {
	r := f.Record(consistency.DataKeyRecord())
	return r.Value, r.Version, nil
}

func (f *fixture) SetDataKey(ctx context.Context, tx *consistency.Tx, secret []byte, ifVersion uint64) error {
	return tx.Update(ctx, consistency.Update{RecordKey: consistency.DataKeyRecord(), Value: secret, IfVersion: &ifVersion})
}

func key(service string) consistency.RecordKey {
	return consistency.ClusterKey(naming.ServiceKey{Namespace: "public", Group: "G", Name: service}, "c")
}

func mysql() naming.Checker {
	return naming.Checker{Type: naming.CheckMySQL, User: "probe", Password: "h1dden"}
}

// write returns the update that stores a checker.
func (f *fixture) write(t *testing.T, service string, c naming.Checker) (u consistency.Update) {
	t.Helper()
	require.NoError(t, f.UntilUnchanged(t.Context(), consistency.Everything, func(tx *consistency.Tx) (err error) {
		cluster := naming.Cluster{CheckPort: 81}
		stored := checkerOf(f.Record(key(service)))
		if cluster.Checker, u.With, err = f.vault.Encrypt(t.Context(), tx, key(service), stored, c); err != nil {
			return err
		}
		u.RecordKey = key(service)
		u.Value, err = json.Marshal(cluster)
		return err
	}))
	return u
}

func (f *fixture) read(service string) naming.Checker {
	k := key(service)
	return f.vault.Decrypt(k.Service, k.Name, checkerOf(f.Record(k)))
}

// plant stores a checker as it is, as an older release or a restore does.
func (f *fixture) plant(t *testing.T, service string, c naming.Checker) {
	t.Helper()
	value, err := json.Marshal(naming.Cluster{CheckPort: 81, Checker: c})
	require.NoError(t, err)
	require.NoError(t, f.Direct().Update(t.Context(), consistency.Update{RecordKey: key(service), Value: value}))
}

func TestVault_ValuesThatRelease070LeftReadable_AreEncrypted(t *testing.T) {
	f := newFixture()
	plain := naming.Checker{Type: naming.CheckHTTP, TLS: true, Path: "/up?code=h1dden", Headers: "X-Code:h1dden"}
	f.plant(t, "plain", plain)
	mixed := plain
	mixed.Headers += "|Cookie:c"
	require.NoError(t, f.Direct().Update(t.Context(), f.write(t, "mixed", mixed)))
	stored := checkerOf(f.Record(key("mixed")))
	stored.Path = plain.Path
	stored.Headers = plain.Headers + "|Cookie:******"
	f.plant(t, "mixed", stored)

	require.True(t, f.vault.report())
	require.NoError(t, f.vault.Migrate(t.Context()))
	require.False(t, f.vault.report())
	for service, want := range map[string]naming.Checker{"plain": plain, "mixed": mixed} {
		require.NotContains(t, string(f.Record(key(service)).Value), "h1dden")
		require.Equal(t, want, f.read(service))
	}
}

func TestVault_Save_WritesNoPlainText(t *testing.T) {
	f := newFixture()
	var backup bytes.Buffer
	save := func(w io.Writer) error {
		_, err := w.Write(f.Record(key("db")).Value)
		return err
	}
	f.plant(t, "db", mysql())
	f.store.Fail(consistency.ErrNoLeader)
	require.ErrorIs(t, f.vault.Save(t.Context(), &backup, save), consistency.ErrNoLeader)
	require.Zero(t, backup.Len())

	f.store.Fail(nil)
	restores := 1
	afterRestore := func(w io.Writer) error {
		if restores > 0 {
			restores--
			f.plant(t, "db", mysql())
		}
		return save(w)
	}
	require.NoError(t, f.vault.Save(t.Context(), &backup, afterRestore))
	require.Contains(t, backup.String(), "probe")
	require.NotContains(t, backup.String(), "h1dden")

	f.store.Fail(consistency.ErrNoLeader)
	require.NoError(t, f.vault.Save(t.Context(), io.Discard, save), "a stale backup needs no leader after the migration")

	f.store.Fail(nil)
	backup.Reset()
	restores = saveAttempts
	require.ErrorIs(t, f.vault.Save(t.Context(), &backup, afterRestore), errExposed)
	require.Zero(t, backup.Len())
}

func TestVault_StoredPlainText_IsEncrypted(t *testing.T) {
	f := newFixture()
	f.plant(t, "db", mysql())
	require.Equal(t, mysql(), f.read("db"))

	require.NoError(t, f.vault.Migrate(t.Context()))
	require.NotContains(t, string(f.Record(key("db")).Value), "h1dden")
	require.Contains(t, string(f.Record(key("db")).Value), `"checkPort":81`)
	require.Equal(t, mysql(), f.read("db"))
}

func TestVault_CheckWithoutCredentials_NeedsNoKeyAndNoNewFormat(t *testing.T) {
	f := newFixture()
	u := f.write(t, "web", naming.Checker{Type: naming.CheckHTTP, Path: "/up"})
	require.False(t, u.EncryptsCredentials())
	require.Zero(t, f.Record(consistency.DataKeyRecord()).Version)
}

func TestVault_CiphertextOfAnotherCheck_IsNotDecrypted(t *testing.T) {
	f := newFixture()
	u := f.write(t, "db", mysql())
	u.RecordKey = key("other")
	require.NoError(t, f.Direct().Update(t.Context(), u))
	require.Equal(t, naming.HiddenPassword, f.read("other").Password)
	require.NotEmpty(t, f.read("other").Encrypted)
}

func TestRotate_NoCheckNeedsThePreviousKey_AndALateWriteWithItFails(t *testing.T) {
	f := newFixture()
	require.NoError(t, f.Direct().Update(t.Context(), f.write(t, "db", mysql())))
	late := f.write(t, "late", mysql())
	previous, version, _ := f.DataKey()
	before := Decrypted(f.Record(key("db")), previous)
	next := datakey.New()
	require.NoError(t, f.SetDataKey(t.Context(), f.Direct(), append(next, previous...), version))
	ring, err := f.vault.ring()
	require.NoError(t, err)
	require.NoError(t, Rotate(t.Context(), f.Direct(), f, ring))
	require.ErrorIs(t, f.Direct().Update(t.Context(), late), consistency.ErrConflict)
	require.NoError(t, f.SetDataKey(t.Context(), f.Direct(), next, ring.Version))
	require.Equal(t, mysql(), f.read("db"))
	require.Equal(t, before.Value, Decrypted(f.Record(key("db")), next).Value)
}
