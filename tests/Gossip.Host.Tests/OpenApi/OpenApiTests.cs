using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Tests.Embedded;
using Gossip.Host.Tests.Api;
using Gossip.Host.Tests.Compatibility;
using Gossip.Tests;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Host.Tests.OpenApi;

/// <summary>The OpenAPI document describes every route, and says what the routes do.</summary>
[Slow]
public sealed partial class OpenApiTests
{
    private const string Document = "src/Gossip.AspNetCore/openapi.json";

    /// <summary>GOSSIP_REWRITE=1 writes the document.</summary>
    [Fact]
    public async Task The_document_is_what_the_routes_generate()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var generator = new OpenApiGenerator(rig.Server.Endpoints);
        Assert.True(!generator.Gaps().Any(), string.Join('\n', generator.Gaps()));

        var generated = await generator.GenerateAsync();
        if (Environment.GetEnvironmentVariable("GOSSIP_REWRITE") == "1")
        {
            await File.WriteAllTextAsync(Path.Combine(SourceTree.Root, Document), generated);
        }

        Assert.True(
            generated == SourceTree.Read(Document),
            $"{Document} is out of date. Run this test with GOSSIP_REWRITE=1 to write it.");
    }

    [Fact]
    public void Every_reference_resolves()
    {
        var text = SourceTree.Read(Document);
        var schemas = JsonNode.Parse(text)!["components"]!["schemas"]!.AsObject();

        Assert.Equal(
            schemas.Select(schema => $"#/components/schemas/{schema.Key}").Order(),
            Reference().Matches(text).Select(match => match.Groups[1].Value).Distinct().Order());
    }

    /// <summary>Routes do not declare the types of bodies, so real calls check them.</summary>
    [Fact]
    public void The_bodies_that_other_tests_send_have_the_fields_of_their_schemas()
    {
        var schemas = JsonNode.Parse(SourceTree.Read(Document))!["components"]!["schemas"]!;
        var fields = (
            from call in File.ReadLines(Fixtures.PathOf("json-calls.txt"))
            let words = call.Split(' ')
            where words is ["POST" or "PUT", _, ['{', ..]]
            from row in Operations.All
            where row.Body is not null && Regex.IsMatch(
                $"{words[0]} {words[1]}", $"^{PathParameter().Replace(row.Route, "[^/]+")}$")
            from field in JsonNode.Parse(words[2])!.AsObject()
            select (Schema: Schemas.NameOf(row.Body!), Name: field.Key)).ToArray();

        Assert.InRange(fields.Length, 15, int.MaxValue);
        Assert.All(
            fields, field => Assert.NotNull(schemas[field.Schema]!["properties"]![field.Name]));
    }

    [Fact]
    public async Task An_application_keeps_its_own_document_and_needs_no_OpenAPI_package()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await using var app = await Application.StartAsync(
            services => services.AddSingleton(rig.Node).AddOpenApi(),
            routes =>
            {
                routes.MapGet("/orders", () => "none");
                routes.MapOpenApi("/{documentName}/openapi.json");
                routes.MapGossip();
            });

        var own = JsonNode.Parse(await app.TextAsync("GET /v1/openapi.json"))!;
        Assert.Equal(["/orders"], own["paths"]!.AsObject().Select(path => path.Key));
        Assert.Equal(SourceTree.Read(Document), await app.TextAsync("GET /gossip/openapi.json"));
        Assert.DoesNotContain(
            typeof(NodeApi).Assembly.GetReferencedAssemblies(),
            assembly => assembly.Name!.Contains("OpenApi", StringComparison.Ordinal));
    }

    [GeneratedRegex("\"\\$ref\": \"([^\"]+)\"")]
    private static partial Regex Reference();

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex PathParameter();
}
