// Command kubetypes prints how kube-apiserver stores each kind in the Kubernetes API. It derives
// this from the Go types in the Kubernetes modules.
//
//	kubetypes             # the table for Rowan's decoder: shim/src/main/resources/dev/rowan/base/kubernetes/types.txt
//	kubetypes -samples    # objects of every kind, as stored and as kubectl prints them, for testing the decoder
//
// Regenerate the table after changing the Kubernetes version in go.mod. Its format is described in
// table.go.
package main

import (
	"bufio"
	"flag"
	"os"
	"reflect"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	apiregistrationv1 "k8s.io/kube-aggregator/pkg/apis/apiregistration/v1"
	apiregistrationv1beta1 "k8s.io/kube-aggregator/pkg/apis/apiregistration/v1beta1"
)

func main() {
	samples := flag.Bool("samples", false, "print sample objects of every kind instead of the table")
	flag.Parse()

	known := runtime.NewScheme()
	utilruntime.Must(scheme.AddToScheme(known))
	utilruntime.Must(apiextensionsv1.AddToScheme(known))
	utilruntime.Must(apiregistrationv1.AddToScheme(known))
	utilruntime.Must(apiregistrationv1beta1.AddToScheme(known))

	out := bufio.NewWriter(os.Stdout)
	if *samples {
		printSamples(out, known)
	} else {
		printTable(out, kinds(known))
	}
	utilruntime.Must(out.Flush())
}

// kinds returns the types that have their own ObjectMeta and can therefore be stored. This excludes
// lists, options, and reviews of other objects.
func kinds(known *runtime.Scheme) map[schema.GroupVersionKind]reflect.Type {
	kinds := map[schema.GroupVersionKind]reflect.Type{}
	for kind, goType := range known.AllKnownTypes() {
		field, found := goType.FieldByName("ObjectMeta")
		if found && field.Type == reflect.TypeFor[metav1.ObjectMeta]() && kind.Version != runtime.APIVersionInternal {
			kinds[kind] = goType
		}
	}
	return kinds
}
