import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

/** Makes the calls of test_generated.py with OpenAPI Generator's Java client. */
public class Calls {
    public static void main(String[] args) throws Exception {
        var client = new ApiClient();
        client.updateBaseUri(System.getenv("RELAY_URL"));
        client.setRequestInterceptor(r -> r.header("Authorization", "Bearer " + System.getenv("RELAY_API_KEY")));
        // Keep the nulls inside maps, such as a payload or a filter. By default, the client drops them.
        client.setObjectMapper(client.getObjectMapper().setDefaultPropertyInclusion(
            JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS)));
        var endpoints = new EndpointsApi(client);
        var credentials = new CredentialsApi(client);
        var schemas = new SchemasApi(client);
        var argument = args[1];
        var edit = EndpointsApi.APIChangeEndpointRequest.newBuilder().id(argument);
        switch (args[0]) {
            case "create" -> endpoints.createEndpoint(EndpointsApi.APICreateEndpointRequest.newBuilder()
                .relayTenant("generated").endpointNew(new EndpointNew().url(argument)).build());
            case "endpoint" -> endpoints.changeEndpoint(
                edit.endpointChange(new EndpointChange().description("edited")).build());
            case "clear" -> endpoints.changeEndpoint(
                edit.endpointChange(new EndpointChange().filter(null).channels(List.of())).build());
            case "source" -> credentials.changeSource(CredentialsApi.APIChangeSourceRequest.newBuilder()
                .id(argument).sourceChange(new SourceChange().maxPayloadBytes(4096)).build());
            case "customer" -> credentials.putCustomer(CredentialsApi.APIPutCustomerRequest.newBuilder()
                .id(argument).tenantChange(new TenantChange().name("edited")).build());
            case "portal" -> credentials.changeTenant(CredentialsApi.APIChangeTenantRequest.newBuilder()
                .id(argument).tenantChange(new TenantChange().portal(new PortalChange().name("edited"))).build());
            case "event-type" -> schemas.changeEventType(SchemasApi.APIChangeEventTypeRequest.newBuilder()
                .type(argument).eventTypeChange(new EventTypeChange().description("edited")).build());
            case "publish" -> {
                var event = fields(client, argument);
                event.put("type", "invoice.paid");
                new EventsApi(client).postEvent(EventsApi.APIPostEventRequest.newBuilder().body(event).build());
            }
            case "publish-batch" -> {
                var event = new PostBatchRequestInner().type("invoice.paid")
                    .payload(client.getObjectMapper().readValue(argument, Map.class));
                new EventsApi(client).postBatch(
                    EventsApi.APIPostBatchRequest.newBuilder().postBatchRequestInner(List.of(event)).build());
            }
            case "example" -> schemas.changeEventType(SchemasApi.APIChangeEventTypeRequest.newBuilder()
                .type("invoice.paid").eventTypeChange(new EventTypeChange().example(fields(client, argument))).build());
            case "schema" -> schemas.putSchema(SchemasApi.APIPutSchemaRequest.newBuilder()
                .type(argument).version("v1").body(Map.of("type", "string")).build());
            case "batch" -> {
                var batch = List.of(new PostBatchRequestInner().type(argument).payload("text"),
                    new PostBatchRequestInner().type(argument).payload(1));
                var results = new EventsApi(client).postBatch(
                    EventsApi.APIPostBatchRequest.newBuilder().postBatchRequestInner(batch).atomic(false).build());
                System.out.println(client.getObjectMapper().writeValueAsString(results));
            }
            case "read" -> System.out.println(
                endpoints.getEndpoint(EndpointsApi.APIGetEndpointRequest.newBuilder().id(argument).build()).getId());
            default -> throw new IllegalArgumentException(args[0]);
        }
    }

    static Map<String, Object> fields(ApiClient client, String data) throws Exception {
        var fields = new HashMap<String, Object>();
        fields.put("note", null);
        fields.put("data", client.getObjectMapper().readValue(data, Map.class));
        return fields;
    }
}
