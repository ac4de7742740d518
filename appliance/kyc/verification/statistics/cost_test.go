package statistics_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/verification/statistics"
)

func example() statistics.Tariff {
	return statistics.Tariff{Currency: "EUR", ComputeHour: 0.4, StorageGBMonth: 0.05, StorageMonths: 60, ReviewHour: 45, PricePerCheck: 1.2}
}

func TestEstimate(t *testing.T) {
	tariff := example()
	e := tariff.Estimate(statistics.Usage{Verifications: 1000, Compute: 150 * time.Minute, Review: 2 * time.Hour, Bytes: 3e9})
	near := func(got, want float64) bool { return math.Abs(got-want) < 1e-9 }
	for i, want := range []float64{1, 9, 90} {
		if p := e.Parts[i]; !near(p.Amount, want) || !near(p.Share, want/100) || !near(p.PerVerification, want/1000) {
			t.Errorf("%+v, want an amount of %v", p, want)
		}
	}
	assert.True(t, near(e.Total, 100), "near: %+v", e)
	assert.True(t, near(e.PerVerification, 0.1), "near: %+v", e)
	assert.Equal(t, 1.2, *e.Comparison, "Comparison")
	tariff.PricePerCheck = 0
	if e := tariff.Estimate(statistics.Usage{}); e.PerVerification != 0 || e.Parts[0].Share != 0 || e.Comparison != nil {
		t.Errorf("without usage: %+v", e)
	}
}

func TestParsePrice(t *testing.T) {
	for text, want := range map[string]float64{"45": 45, " 0,45 ": 0.45, ",5": 0.5, "0,023": 0.023, "1.125": 1.125, "1250,500": 1250.5, "12,50": 12.5} {
		got, err := statistics.ParsePrice(text)
		assert.Nil(t, err, "%q: ParsePrice", text)
		assert.Equal(t, want, got, "%q: ParsePrice", text)
	}
	for text, want := range map[string]string{"1,200": "write 1200 or 1.2", "150.000": "write 150000 or 150", "1.200,50": "thousands separators",
		"€4": "currency sign", "": "a number", "-1": "a number", "NaN": "a number", "1e3": "a number"} {
		_, err := statistics.ParsePrice(text)
		require.NotNil(t, err, "%q: ParsePrice", text)
		assert.Contains(t, err.Detail, want, "%q", text)
	}
}

func FuzzParsePrice(f *testing.F) {
	f.Add("0,45")
	f.Add("1.1200")
	f.Fuzz(func(t *testing.T, text string) {
		price, err := statistics.ParsePrice(text)
		if err != nil || price > statistics.MaxPrice {
			return
		}
		if again, err := statistics.ParsePrice(statistics.FormatPrice(price)); err != nil || again != price {
			t.Errorf("%q is %v, and then %v, %v", text, price, again, err)
		}
	})
}

func TestSetTariff(t *testing.T) {
	s, admin := statistics.NewCosts(kyctest.New(t).Store), kyctest.Caller(kyctest.Bank, "cli_admin", access.TenantAdmin)
	if e, err := s.Estimate(kyctest.Bank, statistics.Usage{Verifications: 1}); e != nil || err != nil {
		t.Fatalf("without a tariff: %v, %v", e, err)
	}
	typed := example()
	typed.Currency = " eur"
	if _, err := s.SetTariff(t.Context(), admin, typed); err != nil {
		t.Fatal(err)
	}
	for field, spoil := range map[string]func(*statistics.Tariff){
		"currency": func(t *statistics.Tariff) { t.Currency = "€" }, "compute_hour": func(t *statistics.Tariff) { t.ComputeHour = -1 },
		"storage_gb_month": func(t *statistics.Tariff) { t.StorageGBMonth = 1e-7 }, "review_hour": func(t *statistics.Tariff) { t.ReviewHour = math.NaN() },
		"storage_months": func(t *statistics.Tariff) { t.StorageMonths = 0 }, "price_per_check": func(t *statistics.Tariff) { t.PricePerCheck = 2e9 },
	} {
		bad := example()
		spoil(&bad)
		var p *problem.Problem
		_, err := s.SetTariff(t.Context(), admin, bad)
		require.ErrorAs(t, err, &p, field)
		assert.Equal(t, field, p.Field, "Field")
	}
	got, err := s.Tariff(t.Context(), admin)
	require.NoError(t, err)
	assert.Equal(t, example(), *got, "Tariff")

}
