package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// resolvConf is what the kubelet gives a pod. It takes the address of the name server.
const resolvConf = "search " + helmNamespace + ".svc.cluster.local svc.cluster.local cluster.local\nnameserver %s\noptions ndots:5\n"

// serveNames answers DNS queries for the pods that run, ready or not, until conn is closed.
func (k *kubernetes) serveNames(conn net.PacketConn) {
	packet := make([]byte, 1500)
	for {
		n, from, err := conn.ReadFrom(packet)
		if err != nil {
			return
		}
		var m dnsmessage.Message
		if m.Unpack(packet[:n]) != nil || len(m.Questions) != 1 {
			continue
		}

		question := m.Questions[0]
		m.Response, m.Authoritative = true, true
		m.Additionals = nil
		host, isQualified := strings.CutSuffix(question.Name.String(), ".cluster.local.")
		address, exists := k.resolve(host)
		if !isQualified || !exists {
			m.RCode = dnsmessage.RCodeNameError
		} else if question.Type == dnsmessage.TypeA {
			header := dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET}
			m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: address.As4()}}}
		}
		if answer, err := m.Pack(); err == nil {
			_, _ = conn.WriteTo(answer, from) // the resolver asks again
		}
	}
}

// resolve returns the address of the pod of that name or, for the service, of any pod that is ready.
func (k *kubernetes) resolve(host string) (address netip.Addr, exists bool) {
	var found []*pod
	for i := range k.pods {
		found = append(found, k.pods[i].Load())
	}
	found = slices.DeleteFunc(found, func(p *pod) bool {
		if p == nil {
			return true
		}
		if host == serviceHost {
			return !p.isEndpoint.Load()
		}
		return host != p.host()
	})
	if len(found) == 0 {
		return address, false
	}
	return found[rand.IntN(len(found))].network.Addr(), true
}

// dialByName connects from outside the pods to one of them, or to the service.
func (k *kubernetes) dialByName(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	to, exists := k.resolve(host)
	if !exists {
		return nil, &net.OpError{Op: "dial", Net: network, Err: fmt.Errorf("%s has no endpoint", host)}
	}
	return k.bed.Dial(ctx, network, net.JoinHostPort(to.String(), port))
}
