using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

public sealed class BodyBudgetTests
{
    [Theory]
    [InlineData("/topics/news/entries", 503, "bodies-full")]
    [InlineData("/topics/news/entries?unknown=1", 400, "query-invalid")]
    public async Task Only_a_valid_request_needs_room_for_its_body(
        string path, int status, string code)
    {
        await using var rig = await ApiRig.StartAsync(new() { BodiesBytesMax = 1 });
        using var body = new StringContent("two bytes or more");

        using var response = await rig.Client().PostAsync(path, body);

        Assert.Equal((status, code), await ApiAnswer.ReadAsync(response));
    }
}
