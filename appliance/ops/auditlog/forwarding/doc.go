// Package forwarding sends every event of every audit log to a bank's log collector: a syslog receiver over
// TLS (RFC 5424, RFC 5425) or a file of JSON lines. It runs in the background and must never delay a request,
// skip an event, or make one sink wait for another.
//
// Each sink gets a log's events in order and at least once. A cursor on disk advances only past what the sink
// has confirmed, and unconfirmed events are sent again. Receivers can detect duplicates and gaps by an
// event's log and seq fields.
//
// A file confirms by fsync. Syslog has no acknowledgement, and that of TCP says only that the receiver's kernel has the
// bytes. So a sink closes its side of the connection every few seconds, and takes the receiver's own orderly close as
// proof that it has read everything before. If the connection ends in any other way, all of its events are sent again. A
// receiver that crashes still loses what it has read but not stored, which shows as a gap in seq: see Resend.
//
// A message is as long as its event, up to 17 KiB. RFC 5425 receivers must accept 2 KiB and should accept 8
// KiB. If a receiver truncates longer messages, the operator either raises its limit or sets the sink's max
// option, so that longer events are replaced by a summary.
package forwarding
