package rest

import (
	"errors"
	"net/http"
	"strconv"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
)

// versionHeader is the header in which a client states the API version that it was written for.
const versionHeader = "Gatehouse-Version"

// VersionOf returns the API version that a request names. A client that names none gets that of the first release.
func VersionOf(r *http.Request) int {
	newest := 1
	for _, v := range r.Header.Values(versionHeader) {
		n, err := strconv.Atoi(v)
		if err != nil || !api.ApiVersion(v).Valid() { // checkVersion refuses it
			return access.NewestVersion
		}
		newest = max(newest, n)
	}
	return newest
}

func checkVersion(r *http.Request) error {
	for _, v := range r.Header.Values(versionHeader) {
		if !api.ApiVersion(v).Valid() {
			return problem.New(problem.BadValue, "unknown version %.20q; this node knows 1 to %d", v, access.NewestVersion).WithField(versionHeader).
				WithAdvice("send " + versionHeader + ": " + string(api.ApiVersionN3) + ", or leave the header out for the answers of version 1")
		}
	}
	return nil
}

// EventStream is the media type of server-sent events.
const EventStream = "text/event-stream"

// CheckRequest returns an error if the request has an unknown API version, or a query parameter that is not
// listed in queries.
func CheckRequest(r *http.Request, queries []string) error {
	return errors.Join(checkVersion(r), checkQueryParams(queries, r))
}
