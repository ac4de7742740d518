package rest

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"mime"
	"net/http"
	"slices"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/store/blob"
)

func (s *Server) ListTenantExports(w http.ResponseWriter, r *http.Request, tenant string) {
	s.handle(w, r, func(access.Caller) error { return s.writeTenantExports(r.Context(), w, tenant) })
}

func (s *Server) writeTenantExports(ctx context.Context, w http.ResponseWriter, tenant string) error {
	status, err := s.TenantExports.Status(ctx, tenant)
	if err != nil {
		return err
	}
	all := []api.TenantExport{}
	for _, x := range status.Exports {
		one := api.TenantExport{Id: x.Id, Status: api.TenantExportStatusUnconfirmed, DataAt: new(timeFromNs(x.Last.GetTimeNs())), Failure: ptrOrNil(x.Failure)}
		if x.ReceivedNs != 0 {
			one.Status, one.ReceivedAt, one.Sha256 = api.TenantExportStatusReceived, new(timeFromNs(x.ReceivedNs)), new(hex.EncodeToString(x.Sha256))
		}
		all = append(all, one)
	}
	if open := status.Request; open != nil {
		i := slices.IndexFunc(all, func(x api.TenantExport) bool { return x.Id == open.Id })
		if i < 0 {
			i, all = len(all), append(all, api.TenantExport{Id: open.Id})
		}
		all[i].Status, all[i].ExpiresAt = api.TenantExportStatusRequested, new(timeFromNs(open.UntilNs))
		if open.ApprovedBy != nil {
			all[i].Status = api.TenantExportStatusApproved
		}
	}
	return writeJSON(w, http.StatusOK, api.TenantExports{Exports: all})
}

func (s *Server) DownloadTenantExport(w http.ResponseWriter, r *http.Request, tenant, export string, params api.DownloadTenantExportParams) {
	s.handle(w, r, func(c access.Caller) error {
		control := http.NewResponseController(w)
		if err := control.SetWriteDeadline(time.Time{}); err != nil { // copying a large tenant's records takes minutes
			return err
		}
		download, err := s.TenantExports.Start(r.Context(), c, tenant, export, params.SkipLost != nil && *params.SkipLost)
		if err != nil {
			return err
		}
		defer download.Close()
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": tenant + ".tar.age"}))
		w.WriteHeader(http.StatusOK)
		if err := download.Write(r.Context(), &steadyWriter{w, control}); err != nil {
			if errors.Is(err, blob.ErrSync) {
				s.Fatal(err)
			}
			s.Log.Warn("the export of a tenant was cut off", "tenant", tenant, "request", c.Request, "error", err)
			panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
		}
		return nil
	})
}

func (s *Server) ConfirmTenantExport(w http.ResponseWriter, r *http.Request, tenant, export string) {
	s.handle(w, r, func(c access.Caller) error {
		var in api.TenantExportReceipt
		if _, err := readJSON(r, &in); err != nil {
			return err
		}
		sum, err := hex.DecodeString(in.Sha256)
		if err != nil || len(sum) != sha256.Size {
			return problem.New(problem.BadValue, "sha256 must have 64 hexadecimal digits").WithField("sha256")
		}
		if err := s.TenantExports.Confirm(r.Context(), c, tenant, export, sum); err != nil {
			return err
		}
		return s.writeTenantExports(r.Context(), w, tenant)
	})
}

func (s *Server) ListTenantErasures(w http.ResponseWriter, r *http.Request, tenant string, params api.ListTenantErasuresParams) {
	s.handle(w, r, func(c access.Caller) error {
		if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(exportTimeout)); err != nil {
			return err
		}
		x, list, err := s.TenantExports.Erasures(r.Context(), c, tenant, derefString(params.Export), params.Expired != nil && *params.Expired)
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, api.TenantErasures{Tenant: tenant, Export: x.Id, Since: timeFromNs(x.First.GetTimeNs()),
			Subjects: append([]string{}, list.Subjects...), ExpiredOmitted: list.Expired, LinkedMissing: list.Unnamed})
	})
}
