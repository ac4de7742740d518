package rest

import (
	"bytes"
	"net/http"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"

	"gatehouse/appliance/kyc/verification/statistics"
)

func (s *Server) GetStatistics(w http.ResponseWriter, r *http.Request, p api.GetStatisticsParams) {
	s.handle(w, r, func(c access.Caller) error {
		if p.Format != nil && !p.Format.Valid() {
			return problem.New(problem.BadValue, "unknown format %.20q: use json or csv", *p.Format).WithField("format")
		}
		report, err := s.Statistics.Report(r.Context(), c, statistics.Query{From: valueOrZero(p.From), To: valueOrZero(p.To), Zone: valueOrZero(p.Zone),
			Branch: valueOrZero(p.Branch), Bucket: statistics.Bucket(valueOrZero(p.Bucket))})
		if err != nil {
			return err
		}
		if valueOrZero(p.Format) != api.StatisticsFormatCsv {
			return writeJSON(w, http.StatusOK, statisticsResponse(report))
		}
		var file bytes.Buffer
		if err := statistics.WriteCSV(&file, report); err != nil {
			return err
		}
		w.Header().Set("Content-Type", "text/csv; charset=utf-8")
		w.Header().Set("Content-Disposition", "attachment; filename=statistics-"+report.Query.From+"-"+report.Query.To+".csv")
		w.Write(file.Bytes()) // an error means that the client has gone
		return nil
	})
}

func statisticsResponse(r *statistics.Report) api.Statistics {
	q := r.Query
	out := api.Statistics{From: q.From, To: q.To, Zone: q.Zone, Branch: ptrOrNil(q.Branch), Bucket: api.StatisticsBucket(q.Bucket),
		Notice: ptrOrNil(r.Notice), Restricted: r.Restricted,
		Current: periodResponse(r.Current, r.Restricted), Previous: periodResponse(r.Previous, r.Restricted),
		Branches: []api.StatisticsBranch{}, BranchNames: append([]string{}, r.BranchNames...), StoredBytes: int64(r.StoredBytes)}
	if !r.Since.IsZero() {
		out.Since = &r.Since
	}
	for _, in := range r.Series {
		out.Series = append(out.Series, api.StatisticsInterval{Start: in.Start, End: in.End, Totals: totalsResponse(in.Totals, r.Restricted)})
	}
	for _, b := range r.Branches {
		out.Branches = append(out.Branches, api.StatisticsBranch{Name: b.Name, Totals: totalsResponse(b.Totals, r.Restricted)})
	}
	return out
}

func periodResponse(p statistics.Period, restricted bool) api.StatisticsPeriod {
	counts := func(all []statistics.Count) []api.StatisticsCount {
		out := make([]api.StatisticsCount, len(all))
		for i, c := range all {
			out[i] = api.StatisticsCount{Code: c.Code, Count: int64(c.Count)}
		}
		return out
	}
	out := api.StatisticsPeriod{Start: p.Start, End: p.End, Totals: totalsResponse(p.Totals, restricted), ReviewReasons: counts(p.ReviewReasons),
		RejectionReasons: counts(p.RejectionReasons), ReviewerReasons: counts(p.ReviewerReasons), RetakeReasons: counts(p.RetakeReasons),
		FailureReasons: counts(p.FailureReasons), FraudSignals: counts(p.FraudSignals), Scores: []api.ScoreHistogram{},
		Cost: costResponse(p.Cost, p.Verifications)}
	for _, h := range p.Scores {
		bins := make([]int64, len(h.Bins))
		for i, n := range h.Bins {
			bins[i] = int64(n)
		}
		out.Scores = append(out.Scores, api.ScoreHistogram{Pack: h.Pack, Score: h.Score, Min: h.Min, Max: h.Max, Bins: bins, Drift: h.Drift})
	}
	if share, measured := p.Availability.Share(); measured {
		out.Availability = &api.StatisticsAvailability{Share: share, MeasuredSeconds: p.Availability.Measured.Seconds(),
			DownSeconds: p.Availability.Down.Seconds(), Outages: p.Availability.Outages}
	}
	return out
}

func costResponse(e *statistics.CostEstimate, verifications uint64) *api.StatisticsCost {
	if e == nil {
		return nil
	}
	out := &api.StatisticsCost{Currency: e.Currency, Total: e.Total, PerVerification: ptrIf(e.PerVerification, verifications > 0), PricePerCheck: e.Comparison}
	for _, p := range e.Parts {
		out.Parts = append(out.Parts, api.StatisticsCostPart{Name: p.Name, Amount: p.Amount, Share: p.Share})
	}
	return out
}

func totalsResponse(t statistics.Totals, restricted bool) api.StatisticsTotals {
	decided, verified := t.Decided() > 0, t.Verifications > 0
	return api.StatisticsTotals{
		Started: int64(t.Started), Verifications: int64(t.Verifications), Approved: int64(t.Approved), Review: int64(t.Review), Rejected: int64(t.Rejected),
		Retaken: int64(t.Retaken), Expired: int64(t.Expired), Failed: int64(t.Failed), Errors: int64(t.Errors),
		Reauthentications: int64(t.Reauthentications), ReauthenticationsApproved: int64(t.ReauthenticationsApproved),
		DocumentChecks: int64(t.DocumentChecks), DocumentChecksApproved: int64(t.DocumentChecksApproved), Cancelled: int64(t.Cancelled),
		ReviewApproved: int64(t.ReviewApproved), ReviewRejected: int64(t.ReviewRejected),
		DeadlinesMet: int64(t.DeadlinesMet), OtherDecisions: int64(t.OtherDecisions),
		Suspected: ptrIf(int64(t.Suspected), !restricted), Attacks: ptrIf(int64(t.Attacks), !restricted),
		ApprovalRate: ptrIf(t.ApprovalRate().Value()), ReviewRate: ptrIf(t.ReviewRate().Value()), RejectionRate: ptrIf(t.RejectionRate().Value()),
		RetakeRate: ptrIf(t.RetakeRate().Value()), DeadlineRate: ptrIf(t.DeadlineRate().Value()), ErrorRate: ptrIf(t.ErrorRate().Value()),
		DecideMedianSeconds: ptrIf(t.TimeToDecide.Median.Seconds(), decided), DecideP90Seconds: ptrIf(t.TimeToDecide.P90.Seconds(), decided),
		ResultMedianSeconds: ptrIf(t.TimeToResult.Median.Seconds(), verified), ResultP90Seconds: ptrIf(t.TimeToResult.P90.Seconds(), verified),
		ComputeSeconds: t.ComputeTime.Seconds(), ReviewMinutes: t.ReviewTime.Minutes(), AddedBytes: int64(t.AddedBytes),
	}
}

// ptrIf returns a pointer to v, or nil if v is not defined. Unlike ptrOrNil, it keeps a zero.
func ptrIf[T any](v T, defined bool) *T {
	if !defined {
		return nil
	}
	return &v
}
