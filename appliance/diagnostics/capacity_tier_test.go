package diagnostics_test

import (
	"testing"
	"time"

	"gatehouse/appliance/diagnostics"
)

func TestForecastTier(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	s := map[string]float64{"gatehouse_tier_after_seconds": 30 * 86400, "gatehouse_tier_intake_bytes": 10, "gatehouse_tier_bytes": 50,
		"gatehouse_tier_free_bytes": 1000}
	nodes := []diagnostics.Node{{Samples: s}}
	if f := diagnostics.ForecastTier(nodes, now); f != nil {
		t.Errorf("without a tier: %+v", f)
	}
	s["gatehouse_tier_enabled"] = 1
	if f := diagnostics.ForecastTier(nodes, now); f.NodeBytes != 300 || f.BytesInYear != 3700 || !f.Full.Equal(now.AddDate(0, 0, 100)) {
		t.Errorf("with a folder: %+v", f)
	}
	s["gatehouse_tier_free_bytes"] = -1
	if f := diagnostics.ForecastTier(nodes, now); f.Full != nil {
		t.Errorf("an object store is full on %v", f.Full)
	}
}
