// Command schema supports the console's decoder of Kubernetes objects.
//
//	schema write     prints src/console/web/kubernetes/schema.js
//	schema samples   prints an empty and some random objects of every kind, as Go stores them
//	schema decode    prints Go's JSON for the stored values in the output of `etcdctl get -w json`
//
// The last two print one JSON object for each value: "name", "stored" in base64, and "json".
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"math/rand"
	"os"
	"slices"

	"k8s.io/apimachinery/pkg/api/apitesting/fuzzer"
	metafuzzer "k8s.io/apimachinery/pkg/apis/meta/fuzzer"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"
)

const samplesPerKind = 4

var codec = protobuf.NewSerializer(scheme.Scheme, scheme.Scheme)

func main() {
	commands := map[string]func(){"write": writeSchema, "samples": printSamples, "decode": decodeInput}
	if len(os.Args) != 2 || commands[os.Args[1]] == nil {
		log.Fatal("usage: schema write|samples|decode")
	}
	commands[os.Args[1]]()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// storedKinds returns the kinds that have metadata of their own, which lists and options lack.
func storedKinds() []schema.GroupVersionKind {
	kinds := slices.DeleteFunc(slices.Collect(maps.Keys(scheme.Scheme.AllKnownTypes())),
		func(kind schema.GroupVersionKind) bool {
			_, hasMetadata := newObject(kind).(metav1.Object)
			return !hasMetadata
		})
	slices.SortFunc(kinds, func(a, b schema.GroupVersionKind) int {
		return bytes.Compare([]byte(kindName(a)), []byte(kindName(b)))
	})
	return kinds
}

func kindName(kind schema.GroupVersionKind) string {
	return kind.GroupVersion().String() + "/" + kind.Kind
}

func newObject(kind schema.GroupVersionKind) runtime.Object {
	object, err := scheme.Scheme.New(kind)
	check(err)
	return object
}

func printSamples() {
	filler := fuzzer.FuzzerFor(fuzzer.MergeFuzzerFuncs(metafuzzer.Funcs, specialValues),
		rand.NewSource(1), scheme.Codecs).NilChance(0.2)
	for _, kind := range storedKinds() {
		for i := range samplesPerKind {
			object := newObject(kind)
			if i > 0 {
				filler.Fill(object)
			}
			object.GetObjectKind().SetGroupVersionKind(kind)
			var stored bytes.Buffer
			check(codec.Encode(object, &stored))
			printDecoded(fmt.Sprintf("%s %d", kindName(kind), i), stored.Bytes())
		}
	}
}

func decodeInput() {
	var response struct{ Kvs []struct{ Key, Value []byte } }
	check(json.NewDecoder(os.Stdin).Decode(&response))
	for _, kv := range response.Kvs {
		if bytes.HasPrefix(kv.Value, []byte("k8s\x00")) {
			printDecoded(string(kv.Key), kv.Value)
		}
	}
}

func printDecoded(name string, stored []byte) {
	object, _, err := codec.Decode(stored, nil, nil)
	check(err)
	text, err := json.Marshal(object)
	check(err)
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{"name": name, "stored": stored, "json": string(text)}))
}
