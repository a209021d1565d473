package main

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
)

// Each page of the gRPC proxy must match its expressions, also while a member has failed.
var pages = map[string][]string{
	"/health":       {`"health":"true"`},
	"/proxy/health": {`"health":"true"`},
	"/metrics":      {`(?m)^etcd_server_has_leader 1`},
	"/proxy/metrics": {
		`(?m)^grpc_server_handled_total\{grpc_code="OK",grpc_method="Put".*\} [1-9]`,
		`(?m)^process_resident_memory_bytes [1-9]`,
	},
}

func (s *stage) checkPages() error {
	if s.command != "grpc-proxy" {
		return nil
	}
	limited := http.Client{Timeout: callTimeout}
	for path, expressions := range pages {
		response, err := limited.Get("http://" + s.proxyAddress + path)
		if err != nil {
			return err
		}
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil {
			return err
		}
		for _, expression := range expressions {
			if !regexp.MustCompile(expression).Match(text) {
				return fmt.Errorf("%s does not match %s: %.200s", path, expression, text)
			}
		}
	}
	return nil
}
