using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Host.Tests.Compatibility;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;
using Scope = Gossip.AspNetCore.Contracts.Scope;

namespace Gossip.Host.Tests.OpenApi;

/// <summary>
/// Generates the OpenAPI document with Microsoft.AspNetCore.OpenApi. Paths, parameters, scopes and
/// response types come from a node's routes, and the texts from <see cref="Operations"/> and
/// <see cref="Parameters"/>. ASP.NET Core does not describe handlers that read their own requests,
/// so each route is mapped again, with its types as metadata.
/// </summary>
internal sealed class OpenApiGenerator(IEnumerable<Endpoint> endpoints)
{
    private const string Json = "application/json";
    private const string Token = "token";

    /// <summary>
    /// Only the types of responses become named schemas. Other types are declared as responses with
    /// a status from this one on, which are then removed.
    /// </summary>
    private const int FirstSpareStatus = 600;

    private static readonly JsonSerializerOptions Layout = new()
    {
        WriteIndented = true,
        NewLine = "\n",
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly Dictionary<string, Operation> _rows =
        Operations.All.ToDictionary(operation => operation.Route);

    /// <summary>The routes for programs: not those of the dashboard's page.</summary>
    private readonly Dictionary<string, RouteEndpoint> _routes = endpoints.OfType<RouteEndpoint>()
        .Where(route => route.RoutePattern.RawText!.Split('/') is not [_, "" or "dashboard", ..])
        .ToDictionary(route => $"{MethodOf(route)} {route.RoutePattern.RawText}");

    /// <summary>Lists where the descriptions and the routes disagree.</summary>
    public IEnumerable<string> Gaps() =>
    [
        .. _rows.Keys.Except(_routes.Keys).Select(name => $"{name} is not a route"),
        .. _routes.Keys.Except(_rows.Keys).Select(name => $"{name} needs a row in Operations.cs"),
        .. from name in _routes.Keys.Intersect(_rows.Keys)
           from gap in GapsOf(_rows[name], _routes[name])
           select $"{name} {gap}",
        .. EventSurface.List().Select(item => item.Split(' ')[^1])
            .Concat(typeof(StreamEvents).GetFields().Select(name => $"{name.GetValue(null)}"))
            .Except(_rows.Values.SelectMany(row => row.Events).Select(item => item.Name))
            .Except(["error"])
            .Select(name => $"The event {name} needs to be in the row of its route"),
    ];

    public async Task<string> GenerateAsync()
    {
        await using var application = await Application.StartAsync(
            services => services
                .ConfigureHttpJsonOptions(
                    json => json.SerializerOptions.NumberHandling = JsonNumberHandling.Strict)
                .AddOpenApi(Configure),
            app => _rows.Values.ToList().ForEach(operation => Map(app, operation)));
        var document = await application.App.Services
            .GetRequiredKeyedService<IOpenApiDocumentProvider>("v1").GetOpenApiDocumentAsync();

        // More generators read version 3.0 than 3.1.
        var text = await document.SerializeAsJsonAsync(OpenApiSpecVersion.OpenApi3_0);
        var json = JsonNode.Parse(text)!;
        Schemas.SimplifyNullableReferences(json["components"]!["schemas"]!.AsObject());
        return json.ToJsonString(Layout) + "\n";
    }

    private static string MethodOf(Endpoint route) =>
        route.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods[0];

    /// <summary>Generators would confuse the topic's {name} with the query's name.</summary>
    private static string PathOf(RouteEndpoint route) =>
        route.RoutePattern.RawText!.Replace("{name}", "{topic}", StringComparison.Ordinal);

    private static IEnumerable<string> GapsOf(Operation row, RouteEndpoint route)
    {
        if (RouteSurface.InputsOf(route).Contains(RouteSurface.Body)
            != (row.Body is not null || row.Accepts.Length > 0))
        {
            yield return "and its row disagree on whether it has a body";
        }

        if (AnswerOf(row, route) is null && row is { Produces: null, Events: [] })
        {
            yield return "needs Answer, Produces or Events in its row";
        }

        foreach (var parameter in ParametersOf(row, route).Where(p => p.Description is null))
        {
            yield return $"needs a row for '{parameter.Name}' in Parameters.cs";
        }
    }

    /// <summary>A handler of <see cref="JsonAnswer.Json"/> has the type as its argument.</summary>
    private static Type? AnswerOf(Operation row, RouteEndpoint route) =>
        route.RequestDelegate!.Method.DeclaringType is { GenericTypeArguments: [var answer] } type
        && type.DeclaringType == typeof(JsonAnswer)
            ? answer
            : row.Answer;

    private static IEnumerable<OpenApiParameter> ParametersOf(Operation row, RouteEndpoint route) =>
    [
        .. RoutePatternFactory.Parse(PathOf(route)).Parameters
            .Select(parameter => Parameters.Of(row, parameter.Name, ParameterLocation.Path)),
        .. RouteSurface.InputsOf(route).Where(input => input[0] == '?')
            .Select(input => Parameters.Of(row, input[1..], ParameterLocation.Query)),
        .. row.Id == "streamMessages"
            ? [Parameters.Of(row, "Last-Event-ID", ParameterLocation.Header)]
            : Array.Empty<OpenApiParameter>(),
    ];

    private static OpenApiSchema TextOrBytes(string contentType) => new()
    {
        Type = contentType == Json ? JsonSchemaType.Object : JsonSchemaType.String,
        Format = contentType is Json or "text/plain" ? null : "binary",
    };

    private static void Describe(OpenApiDocument document)
    {
        document.Info = new()
        {
            Title = "Gossip",
            Version = ApiNames.Version,
            Description = "The HTTP API of a Gossip node. It refuses parameters and fields that it "
                + "does not know. Later versions may add fields to responses, and new events.",
        };

        // Relative to the document, so that it is also right below the prefix of MapGossip.
        document.Servers = [new() { Url = "." }];
        document.AddComponent<IOpenApiSecurityScheme>(Token, new OpenApiSecurityScheme
        {
            Type = SecuritySchemeType.Http,
            Scheme = "bearer",
            Description = "A token from gossip token create, if the node requires tokens.",
        });
    }

    /// <summary>OpenAPI 3.0 cannot describe the items of a stream, so an extension does.</summary>
    private static OpenApiResponse EventStream(Operation row)
    {
        var events = (
            from item in row.Events.Append((Name: "error", Data: typeof(ErrorShape)))
            select (item.Name, Schema: item.Data is null ? null : Schemas.NameOf(item.Data)))
            .ToArray();
        var schemas = new JsonObject();
        foreach (var (name, schema) in events)
        {
            schemas[name] = schema is null
                ? new JsonObject { ["type"] = "object" }
                : new JsonObject { ["$ref"] = $"#/components/schemas/{schema}" };
        }

        var stream = new OpenApiMediaType { Schema = TextOrBytes("text/event-stream") };
        stream.AddExtension("x-events", new JsonNodeExtension(schemas));
        return new()
        {
            Description = "Server-sent events, whose data is JSON in these schemas. "
                + string.Join(' ', events.GroupBy(item => item.Schema, item => item.Name)
                    .Select(names => $"{names.Key ?? "Empty"}: {string.Join(", ", names)}.")),
            Content = new Dictionary<string, IOpenApiMediaType> { ["text/event-stream"] = stream },
        };
    }

    private void Configure(OpenApiOptions options)
    {
        options.CreateSchemaReferenceId = Schemas.ReferenceOf;
        options.AddSchemaTransformer((schema, context, _) =>
        {
            Schemas.Correct(schema, context);
            return Task.CompletedTask;
        });
        options.AddOperationTransformer((operation, context, _) =>
        {
            var row = context.Description.ActionDescriptor.EndpointMetadata
                .OfType<Operation>().Single();
            DescribeRequest(operation, row, context.Document!);
            DescribeResponses(operation.Responses!, row);
            return Task.CompletedTask;
        });
        options.AddDocumentTransformer((document, _, _) =>
        {
            Describe(document);
            return Task.CompletedTask;
        });
    }

    private void Map(WebApplication app, Operation row)
    {
        var route = _routes[row.Route];
        var copy = app.MapMethods(PathOf(route), [MethodOf(route)], () => { })
            .WithName(row.Id).WithSummary(row.Summary).WithTags(row.Tag).WithMetadata(row)
            .Produces(StatusCodes.Status200OK, AnswerOf(row, route));
        if (row.Body is { } body)
        {
            copy.Accepts(body, Json);
        }

        if (row.Failure is var (status, failure, _))
        {
            copy.Produces(status, failure);
        }

        var others = row.Events.Select(item => item.Data).OfType<Type>().Distinct()
            .Prepend(typeof(ErrorShape));
        foreach (var (index, type) in others.Index())
        {
            copy.Produces(FirstSpareStatus + index, type);
        }
    }

    private void DescribeRequest(
        OpenApiOperation operation, Operation row, OpenApiDocument document)
    {
        var route = _routes[row.Route];
        var scope = Scopes.Of(route)!.Value;
        operation.Parameters = [.. ParametersOf(row, route)];
        operation.Description = row.Details;
        if (scope != Scope.Open)
        {
            operation.Description = $"{row.Details} Token scope: {Scopes.Show(scope)}.".TrimStart();
            operation.Security = [new() { [new(Token, document)] = [] }, []];
        }

        if (row.Accepts.Length > 0 || row.Body is not null)
        {
            operation.RequestBody = new OpenApiRequestBody
            {
                Required = !row.IsBodyOptional,
                Content = operation.RequestBody?.Content ?? row.Accepts.ToDictionary(
                    type => type,
                    IOpenApiMediaType (type) =>
                        new OpenApiMediaType { Schema = TextOrBytes(type) }),
            };
        }
    }

    private static void DescribeResponses(OpenApiResponses responses, Operation row)
    {
        responses["default"] = new OpenApiResponse
        {
            Description = "An error, with a status from 400 on.",
            Content = responses[$"{FirstSpareStatus}"].Content,
        };
        for (var status = FirstSpareStatus; responses.ContainsKey($"{status}"); status++)
        {
            responses.Remove($"{status}");
        }

        if (row.Failure is var (failure, _, meaning))
        {
            responses[$"{failure}"].Description = meaning;
        }

        if (row.Events.Length > 0)
        {
            responses["200"] = EventStream(row);
        }
        else if (row.Produces is { } type)
        {
            responses["200"] = new OpenApiResponse
            {
                Description = "OK",
                Content = new Dictionary<string, IOpenApiMediaType>
                {
                    [type] = new OpenApiMediaType { Schema = TextOrBytes(type) },
                },
            };
        }
    }
}
