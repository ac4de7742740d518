package statistics

import (
	"math"
	"regexp"
	"strconv"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

const (
	// MaxPrice leaves room for currencies with small units, and keeps a price in millionths exact in a float64.
	MaxPrice = 1e9
	// MaxStorageMonths is 100 years: evidence is kept for the whole relationship, and for years after it.
	MaxStorageMonths = 1200
	// millionths is the number of stored units in one unit of the currency.
	millionths = 1e6
)

// Tariff holds a tenant's own prices.
type Tariff struct {
	Currency       string
	ComputeHour    float64 // one hour in which a worker verifies
	StorageGBMonth float64 // 10⁹ bytes of evidence for a month
	StorageMonths  int     // for how long evidence is stored
	ReviewHour     float64
	PricePerCheck  float64 // for comparison; 0 if there is none
}

// Price is one of a tariff's prices, under the name that the API, the form and the audit log give it.
type Price struct {
	Field string
	Value *float64
}

// Prices returns the prices of t.
func (t *Tariff) Prices() []Price {
	return []Price{{"compute_hour", &t.ComputeHour}, {"storage_gb_month", &t.StorageGBMonth}, {"review_hour", &t.ReviewHour},
		{"price_per_check", &t.PricePerCheck}}
}

func (t *Tariff) validate() error {
	if !state.IsCurrency(t.Currency) {
		return problem.New(problem.BadValue, "the currency must be a code of three letters, such as EUR").WithField("currency")
	}
	for _, p := range t.Prices() {
		if v := *p.Value; !(v >= 0 && v <= MaxPrice) || math.Round(v*millionths)/millionths != v {
			return problem.New(problem.BadValue, "a price must be between 0 and %d, with at most six decimals", int(MaxPrice)).WithField(p.Field)
		}
	}
	if t.StorageMonths < 1 || t.StorageMonths > MaxStorageMonths {
		return problem.New(problem.BadValue, "the storage time must be a whole number of months from 1 to %d", MaxStorageMonths).WithField("storage_months")
	}
	return nil
}

func (t *Tariff) row() *command.Tariff {
	exact := func(price float64) uint64 { return uint64(math.Round(price * millionths)) }
	return &command.Tariff{Currency: t.Currency, ComputeHour: exact(t.ComputeHour), StorageGbMonth: exact(t.StorageGBMonth),
		StorageMonths: uint32(t.StorageMonths), ReviewHour: exact(t.ReviewHour), PricePerCheck: exact(t.PricePerCheck)}
}

func tariffOf(row *command.Tariff) *Tariff {
	if row == nil {
		return nil
	}
	price := func(n uint64) float64 { return float64(n) / millionths }
	return &Tariff{Currency: row.Currency, ComputeHour: price(row.ComputeHour), StorageGBMonth: price(row.StorageGbMonth),
		StorageMonths: int(row.StorageMonths), ReviewHour: price(row.ReviewHour), PricePerCheck: price(row.PricePerCheck)}
}

var (
	decimalNumber = regexp.MustCompile(`^([0-9]{1,20}([.,][0-9]{1,20})?|[.,][0-9]{1,20})$`)
	// groupedNumber matches what may as well have a thousands separator. After a point, only a final zero suggests
	// one, so that whatever FormatPrice writes is read back.
	groupedNumber = regexp.MustCompile(`^[1-9][0-9]{0,2}(,[0-9]{3}|\.[0-9]{2}0)$`)
)

// ParsePrice reads a price as people type it, with a decimal point or a decimal comma. It refuses to guess at
// "1,200", because a wrong guess is off by a factor of 1,000.
func ParsePrice(text string) (float64, *problem.Problem) {
	text = strings.TrimSpace(text)
	if !decimalNumber.MatchString(text) {
		return 0, problem.New(problem.BadValue, "a price must be a number such as 1250, 0.45 or 0,45, without a currency sign or thousands separators")
	}
	price, _ := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64) // the pattern admits only numbers
	if groupedNumber.MatchString(text) {
		return 0, problem.New(problem.BadValue, "%s can be read in two ways: write %s or %s", text, FormatPrice(math.Round(price*1000)), FormatPrice(price))
	}
	return price, nil
}

// FormatPrice writes a price with all its decimals, in a form that ParsePrice reads.
func FormatPrice(price float64) string { return strconv.FormatFloat(price, 'f', -1, 64) }
