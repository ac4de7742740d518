package standing_test

import (
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest/banktest"
	"gatehouse/appliance/kyc/verification/session"
	"gatehouse/store/state"
)

// earlierSessions is how often the returning customer was verified. Only a monitoring probe gets that far.
const earlierSessions = 200

// BenchmarkDecision reports the CPU time of the pipeline, and how much of it falls into the tenant's turn. Every iteration adds a
// session, so compare only runs with the same count.
func BenchmarkDecision(b *testing.B) {
	b.Run("new", func(b *testing.B) {
		bank, n := banktest.New(b), 0
		measureDecisions(b, bank, func() *session.Session {
			n++
			p := emeka
			p.Face = fmt.Sprint("face ", n)
			p.Number = fmt.Sprintf("N%08d", n)
			return submit(b, bank, state.KindIdentity, p.Number, p.Passport(), p.Selfie())
		})
	})

	withRegular := sync.OnceValue(func() *banktest.Bank {
		bank := banktest.New(b)
		for range earlierSessions {
			bank.Onboard("K-1", emeka)
		}
		return bank
	})
	b.Run("returning", func(b *testing.B) {
		bank := withRegular()
		measureDecisions(b, bank, func() *session.Session {
			return submit(b, bank, state.KindIdentity, "K-1", emeka.Passport(), emeka.Selfie())
		})
	})
	b.Run("reauthentication", func(b *testing.B) {
		bank := withRegular()
		measureDecisions(b, bank, func() *session.Session {
			return submit(b, bank, state.KindReauthentication, "K-1", emeka.Selfie())
		})
	})
}

// submit returns a session that waits for the pipeline.
func submit(b *testing.B, bank *banktest.Bank, kind, reference string, pictures ...banktest.Picture) *session.Session {
	s := bank.Create(kind, reference)
	for _, p := range pictures {
		require.NoError(b, bank.Put(s, p))
	}
	require.NoError(b, bank.Sessions.Submit(b.Context(), bank.Operator, s.Id, nil))
	return s
}

func measureDecisions(b *testing.B, bank *banktest.Bank, next func() *session.Session) {
	var cpu, inTurn, beforeTurn time.Duration
	bank.OnStage = func(stage string, _ float64) {
		switch stage {
		case "turn_wait":
			beforeTurn = cpuTime(b)
		case "turn":
			inTurn += cpuTime(b) - beforeTurn
		}
	}

	for b.Loop() {
		s := next()
		before := cpuTime(b)
		bank.Work(s)
		cpu += cpuTime(b) - before
		require.Equal(b, state.Approved, bank.State(s))
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(cpu.Seconds()*1000/float64(b.N), "cpu-ms/op")
	b.ReportMetric(inTurn.Seconds()*1000/float64(b.N), "turn-cpu-ms/op")
}

func cpuTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
