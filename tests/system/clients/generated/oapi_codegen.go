// Makes the calls of test_generated.py with oapi-codegen's client.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"

	"github.com/oapi-codegen/nullable"
	"shop/relay"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	if response, ok := any(value).(interface{ StatusCode() int }); ok && response.StatusCode() >= 300 {
		log.Fatalf("%s", any(value))
	}
	return value
}

func authorize(_ context.Context, request *http.Request) error {
	request.Header.Set("Authorization", "Bearer "+os.Getenv("RELAY_API_KEY"))
	return nil
}

func main() {
	client := must(relay.NewClientWithResponses(os.Getenv("RELAY_URL"), relay.WithRequestEditorFn(authorize)))
	ctx, argument, edited := context.Background(), os.Args[2], nullable.NewNullableWithValue("edited")
	switch os.Args[1] {
	case "create":
		params := &relay.CreateEndpointParams{RelayTenant: new("generated")}
		must(client.CreateEndpointWithResponse(ctx, params, relay.EndpointNew{Url: &argument}))
	case "endpoint":
		must(client.ChangeEndpointWithResponse(ctx, argument, nil, relay.EndpointChange{Description: edited}))
	case "clear":
		change := relay.EndpointChange{}
		change.Filter.SetNull()
		change.Channels = &[]string{}
		must(client.ChangeEndpointWithResponse(ctx, argument, nil, change))
	case "source":
		change := relay.SourceChange{MaxPayloadBytes: nullable.NewNullableWithValue(4096)}
		must(client.ChangeSourceWithResponse(ctx, argument, nil, change))
	case "customer":
		must(client.PutCustomerWithResponse(ctx, argument, nil, relay.TenantChange{Name: new("edited")}))
	case "portal":
		portal := nullable.NewNullableWithValue(relay.PortalChange{Name: edited})
		must(client.ChangeTenantWithResponse(ctx, argument, nil, relay.TenantChange{Portal: portal}))
	case "event-type":
		must(client.ChangeEventTypeWithResponse(ctx, argument, nil, relay.EventTypeChange{Description: new("edited")}))
	case "publish":
		event := map[string]any{"type": "invoice.paid", "note": nil, "data": json.RawMessage(argument)}
		must(client.PostEventWithResponse(ctx, nil, event))
	case "publish-batch":
		batch := relay.PostBatchJSONRequestBody{{Type: "invoice.paid", Payload: json.RawMessage(argument)}}
		must(client.PostBatchWithResponse(ctx, nil, batch))
	case "example":
		example := map[string]any{"note": nil, "data": json.RawMessage(argument)}
		must(client.ChangeEventTypeWithResponse(ctx, "invoice.paid", nil, relay.EventTypeChange{Example: &example}))
	case "schema":
		must(client.PutSchemaWithResponse(ctx, argument, "v1", nil, map[string]any{"type": "string"}))
	case "batch":
		batch := relay.PostBatchJSONRequestBody{{Type: argument, Payload: "text"}, {Type: argument, Payload: 1}}
		params := &relay.PostBatchParams{Atomic: new(false)}
		fmt.Println(string(must(json.Marshal(must(client.PostBatchWithResponse(ctx, params, batch)).JSON202))))
	case "read":
		fmt.Println(must(client.GetEndpointWithResponse(ctx, argument, nil)).JSON200.Id)
	default:
		log.Fatal("unknown call")
	}
}
