package rest

import (
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/verification/statistics"
)

func (s *Server) GetTariff(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		t, err := s.Costs.Tariff(r.Context(), c)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, tariffResponse(t))
	})
}

func (s *Server) SetTariff(w http.ResponseWriter, r *http.Request) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.Tariff
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		t, err := s.Costs.SetTariff(r.Context(), c, statistics.Tariff{Currency: in.Currency, ComputeHour: in.ComputeHour, StorageGBMonth: in.StorageGbMonth,
			StorageMonths: in.StorageMonths, ReviewHour: in.ReviewHour, PricePerCheck: in.PricePerCheck})
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, tariffResponse(t))
	})
}

func tariffResponse(t *statistics.Tariff) api.TariffStatus {
	if t == nil {
		return api.TariffStatus{}
	}
	return api.TariffStatus{Tariff: &api.Tariff{Currency: t.Currency, ComputeHour: t.ComputeHour, StorageGbMonth: t.StorageGBMonth,
		StorageMonths: t.StorageMonths, ReviewHour: t.ReviewHour, PricePerCheck: t.PricePerCheck}}
}
