package credentials

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// saveAttempts bounds the repeats of [Vault.Save]. Only restores and nodes of 0.7.0 cause one.
const saveAttempts = 3

var errExposed = errors.New("no backup was written, because health checks with credentials as plain text " +
	"keep arriving: try again after the restore or the upgrade")

// Save lets save write a backup that has no credentials as plain text. It first completes their migration, and writes
// nothing if that fails. save must fix its content before its first write, and may be called again until then.
func (v *Vault) Save(ctx context.Context, w io.Writer, save func(io.Writer) error) error {
	for range saveAttempts {
		out := &guardedWriter{out: w, vault: v, exposures: v.exposures.Load()}
		if err := v.completeMigration(ctx); err != nil {
			return err
		}
		if err := save(out); !out.refused {
			return err
		}
	}
	return errExposed
}

// completeMigration needs a leader only if there is something to migrate.
func (v *Vault) completeMigration(ctx context.Context) error {
	for r, c := range checks(v.records) {
		if !exposed(c) {
			continue
		}
		if err := v.Migrate(ctx); err != nil {
			return fmt.Errorf("no backup was written, because it would have the credentials of health checks as plain text, "+
				"such as those of %s. If the following cause lasts, save it with the previous release: %w", r.Service, err)
		}
		break
	}
	return nil
}

// guardedWriter refuses a backup if plain text has arrived between the migration and its first byte.
type guardedWriter struct {
	out            io.Writer
	vault          *Vault
	exposures      uint64 // of the vault, before the migration
	begun, refused bool
}

func (w *guardedWriter) Write(p []byte) (int, error) {
	if !w.begun {
		w.begun = true
		w.refused = w.vault.exposures.Load() != w.exposures
	}
	if w.refused {
		return 0, errExposed
	}
	return w.out.Write(p)
}
