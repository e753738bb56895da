using System.Text.Json.Nodes;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.OpenApi;

/// <summary>In OpenAPI 3.0, <c>nullable</c> has an effect only beside a <c>type</c>.</summary>
[Slow]
public sealed class NullableSchemaTests
{
    [Fact]
    public async Task Every_member_that_can_be_null_has_a_schema_that_allows_null()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var document = await new OpenApiGenerator(rig.Server.Endpoints).GenerateAsync();
        var schemas = JsonNode.Parse(document)!["components"]!["schemas"]!.AsObject();
        var fields = schemas.SelectMany(schema => schema.Value!["properties"]!.AsObject());

        Assert.DoesNotContain(
            fields, field => field.Value!["nullable"] is not null && field.Value["type"] is null);
        var member = (string)schemas["Peer"]!["properties"]!["member"]!["$ref"]!;
        var target = schemas[member.Split('/')[^1]]!;
        Assert.Equal(("object", true), ((string)target["type"]!, (bool)target["nullable"]!));
    }
}
