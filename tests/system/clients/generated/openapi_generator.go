// Makes the calls of test_generated.py with OpenAPI Generator's Go client.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"

	"shop/relay"
)

func must[T any](value T, _ *http.Response, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	config := relay.NewConfiguration()
	config.Servers = relay.ServerConfigurations{{URL: os.Getenv("RELAY_URL")}}
	client, argument := relay.NewAPIClient(config), os.Args[2]
	ctx := context.WithValue(context.Background(), relay.ContextAccessToken, os.Getenv("RELAY_API_KEY"))
	switch os.Args[1] {
	case "create":
		endpoint := relay.NewEndpointNew()
		endpoint.SetUrl(argument)
		must(client.EndpointsAPI.CreateEndpoint(ctx).RelayTenant("generated").EndpointNew(*endpoint).Execute())
	case "endpoint":
		change := relay.NewEndpointChange()
		change.SetDescription("edited")
		must(client.EndpointsAPI.ChangeEndpoint(ctx, argument).EndpointChange(*change).Execute())
	case "clear":
		change := relay.NewEndpointChange()
		change.AdditionalProperties = map[string]any{"filter": nil}
		change.SetChannels([]string{})
		must(client.EndpointsAPI.ChangeEndpoint(ctx, argument).EndpointChange(*change).Execute())
	case "source":
		change := relay.NewSourceChange()
		change.SetMaxPayloadBytes(4096)
		must(client.CredentialsAPI.ChangeSource(ctx, argument).SourceChange(*change).Execute())
	case "customer":
		change := relay.NewTenantChange()
		change.SetName("edited")
		must(client.CredentialsAPI.PutCustomer(ctx, argument).TenantChange(*change).Execute())
	case "portal":
		change, portal := relay.NewTenantChange(), relay.NewPortalChange()
		portal.SetName("edited")
		change.SetPortal(*portal)
		must(client.CredentialsAPI.ChangeTenant(ctx, argument).TenantChange(*change).Execute())
	case "event-type":
		change := relay.NewEventTypeChange()
		change.SetDescription("edited")
		must(client.SchemasAPI.ChangeEventType(ctx, argument).EventTypeChange(*change).Execute())
	case "publish":
		event := map[string]any{"type": "invoice.paid", "note": nil, "data": json.RawMessage(argument)}
		must(client.EventsAPI.PostEvent(ctx).Body(event).Execute())
	case "publish-batch":
		batch := []relay.PostBatchRequestInner{{Type: "invoice.paid", Payload: json.RawMessage(argument)}}
		must(client.EventsAPI.PostBatch(ctx).PostBatchRequestInner(batch).Execute())
	case "example":
		change := relay.NewEventTypeChange()
		change.SetExample(map[string]any{"note": nil, "data": json.RawMessage(argument)})
		must(client.SchemasAPI.ChangeEventType(ctx, "invoice.paid").EventTypeChange(*change).Execute())
	case "schema":
		must(client.SchemasAPI.PutSchema(ctx, argument, "v1").Body(map[string]any{"type": "string"}).Execute())
	case "batch":
		batch := []relay.PostBatchRequestInner{{Type: argument, Payload: "text"}, {Type: argument, Payload: 1}}
		results := must(client.EventsAPI.PostBatch(ctx).Atomic(false).PostBatchRequestInner(batch).Execute())
		if err := json.NewEncoder(os.Stdout).Encode(results); err != nil {
			log.Fatal(err)
		}
	case "read":
		fmt.Println(must(client.EndpointsAPI.GetEndpoint(ctx, argument).Execute()).Id)
	default:
		log.Fatal("unknown call")
	}
}
