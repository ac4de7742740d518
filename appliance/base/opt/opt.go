// Package opt converts between plain values and the pointers with which package api marks an optional field.
package opt

import "time"

// Of returns a pointer to v, or nil if v is the zero value.
func Of[T comparable](v T) *T {
	var zero T
	return If(v, v != zero)
}

// If returns a pointer to v, or nil if v is not defined. Unlike Of, it keeps a zero.
func If[T any](v T, defined bool) *T {
	if !defined {
		return nil
	}
	return &v
}

// Slice returns a pointer to all, or nil if it is empty.
func Slice[T any](all []T) *[]T { return If(all, len(all) > 0) }

// Time returns a time of the state in UTC, or nil if it is not set.
func Time(ns int64) *time.Time { return If(time.Unix(0, ns).UTC(), ns != 0) }

// Value returns *p, or the zero value if p is nil.
func Value[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// Strings converts between the API's enums and the strings of the state. The result is never nil, so that JSON shows
// an empty list.
func Strings[To, From ~string](all []From) []To {
	out := make([]To, len(all))
	for i, one := range all {
		out[i] = To(one)
	}
	return out
}
