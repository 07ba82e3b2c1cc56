package server

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"os"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// shareVariable has the share of the container's memory that becomes the memory limit. Package memlimit reads it.
const shareVariable = "AUTOMEMLIMIT"

// resizeInterval is the time between two reads of the container's limit, which a resize in place changes.
const resizeInterval = 10 * time.Second

// checkMemoryShare returns an error for a value with which memlimit would set no limit.
func checkMemoryShare() error {
	value := os.Getenv(shareVariable)
	if share, err := strconv.ParseFloat(value, 64); value == "" || value == "off" || err == nil && share > 0 && share <= 1 {
		return nil
	}
	return fmt.Errorf("%s is %q: it must be off, or a share of the container's memory above 0 and up to 1, such as 0.8; "+
		"correct it, or remove it for the default of 0.9", shareVariable, value)
}

// limitMemory keeps the memory limit of the garbage collector at 90 % of the container's limit until ctx ends, unless
// GOMEMLIMIT is set. A growing node then collects more often before the kernel kills it.
func limitMemory(ctx context.Context, container memlimit.Provider, log *slog.Logger) error {
	if err := checkMemoryShare(); err != nil {
		return err
	}
	if os.Getenv(shareVariable) == "" {
		_ = os.Unsetenv(shareVariable) // memlimit refuses an empty value; the name is valid
	}
	switch limit, err := memlimit.Set(memlimit.WithProvider(container), memlimit.WithRefreshInterval(ctx, resizeInterval)); {
	case err != nil:
		log.Debug("unknown memory limit, set GOMEMLIMIT", "err", err)
	case limit < math.MaxInt64:
		log.Info("memory limit", "bytes", limit)
	}
	return nil
}

func memoryLimit() int64 { return debug.SetMemoryLimit(-1) } // only reads
