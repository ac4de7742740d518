package appliance_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/engine/document/mrz"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// BenchmarkSerialDecisions measures how long each decision keeps the others of its tenant waiting, retries included. Three nodes
// decide at once, and no model runs, so that little else is left. Every tenth face comes to two nodes at the same time. Beside
// it stands the limit: a small command through the same nodes. Run it with -benchtime 600x.
func BenchmarkSerialDecisions(b *testing.B) {
	c := appliancetest.StartCluster(b)
	home := c.Nodes[0].Tenant(b)
	op := home.Key(b, access.Operator)
	var arrivals atomic.Uint64
	for _, n := range c.Nodes {
		config := n.Appliance().KYCConfig()
		packs, err := config.Models.Current()
		require.NoError(b, err)
		config.Jobs.Pause()
		*config.Verifier = *config.Verifier.WithScenes(func(e measurement.Evidence) measurement.Scene {
			if e.Document == nil { // the check of an upload
				return sceneOf(0, packs.Active.Faces.Dimension())
			}
			return sceneOf(arrivals.Add(1)-1, packs.Active.Faces.Dimension())
		})
	}
	var small time.Duration
	queues := make([][]jobs.Job, len(c.Nodes))
	for i := range b.N {
		n, caller := c.Nodes[i%len(queues)], callerOf(home, op)
		s, at := n.Appliance().Records(), n.At(op)
		session := at.Do(b, "POST", "/v1/sessions", appliancetest.JSON(appliancetest.Request(fmt.Sprint("K-", i)))).Want(b, 201).Text(b, "id")
		for _, slot := range state.RequiredSlots(state.KindIdentity) {
			at.Put(b, session, slot, []byte("\xff\xd8\xff\xe0 stands for the picture in "+slot)).Want(b, 200)
		}
		start := time.Now()
		_, err := s.Propose(b.Context(), caller, command.Type_SUBMIT, &command.Submit{Session: session, Node: s.Node}, nil,
			proposal.Event(caller, audit.SessionSubmit, "session", session))
		require.NoError(b, err)
		small += time.Since(start)
		queues[i%len(queues)] = append(queues[i%len(queues)], jobs.Job{Tenant: home.ID, Session: session, Attempt: 1})
	}

	b.ResetTimer()
	before := cpuTime(b)
	var group sync.WaitGroup
	for i, queue := range queues {
		group.Go(func() {
			for _, j := range queue {
				assert.NoError(b, c.Nodes[i].Appliance().Pipeline().Work(b.Context(), j), "deciding")
			}
		})
	}
	group.Wait()
	b.StopTimer()
	b.ReportMetric(float64((cpuTime(b)-before).Milliseconds())/float64(b.N), "CPU-ms/op")
	b.ReportMetric(float64(small.Milliseconds())/float64(b.N), "ms/small-command")

	approved := 0
	for i, queue := range queues {
		for _, j := range queue {
			if row, err := c.Nodes[i].Appliance().Records().Session(j.Tenant, j.Session); err == nil && row.State == state.Approved {
				approved++
			}
		}
	}
	assert.Equal(b, b.N-b.N/10, approved, "approvals, which leave out one of each pair with the same face")
}

// sceneOf returns the n-th applicant. Every tenth has the face of the one before.
func sceneOf(n uint64, dimension int) measurement.Scene {
	random, face := rand.New(rand.NewPCG(n-n%10/9, 0)), make([]float32, dimension)
	for i := range face {
		face[i] = float32(2*random.IntN(2)-1) / float32(math.Sqrt(float64(dimension)))
	}
	holder := mrz.Fields{DocumentCode: "P", Issuer: "NLD", Nationality: "NLD", Surname: "HALVORSEN", GivenNames: "INGRID", Sex: "F",
		Number: fmt.Sprintf("P%08d", n+1), Birth: mrz.Date{Raw: "880327"}, Expiry: mrz.Date{Raw: time.Now().AddDate(5, 0, 0).Format("060102")}}
	return measurement.Scene{Holder: holder, Portrait: slices.Clone(face), Selfie: face, Explain: true}
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
