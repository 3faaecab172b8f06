// Does the job of the guide's programs with Svix's Go SDK.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"

	svix "github.com/svix/svix-webhooks/go"
	"github.com/svix/svix-webhooks/go/models"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx, address := context.Background(), "127.0.0.1:"+os.Getenv("PORT")
	listener := must(net.Listen("tcp", address))
	client := must(svix.New(os.Getenv("RELAY_API_KEY"), &svix.SvixOptions{ServerUrl: must(url.Parse(os.Getenv("RELAY_URL")))}))

	app := must(client.Application.Create(ctx, models.ApplicationIn{Name: "Bakery", Uid: new("cus_42")}, nil))
	endpoint := must(client.Endpoint.Create(ctx, app.Id, models.EndpointIn{Url: "http://" + address, Description: new("Billing")}, nil))
	must(client.Message.Create(ctx, app.Id, models.MessageIn{
		EventType: "invoice.paid",
		EventId:   new("invoice-4711-paid"),
		Payload:   map[string]any{"type": "invoice.paid", "amount": 129},
	}, nil))

	webhook := must(svix.NewWebhook(must(client.Endpoint.GetSecret(ctx, app.Id, endpoint.Id)).Key))
	log.Fatal(http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := must(io.ReadAll(r.Body))
		if webhook.Verify(body, r.Header) != nil {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Println(string(body))
	})))
}
