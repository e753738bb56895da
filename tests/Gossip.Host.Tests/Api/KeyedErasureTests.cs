using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests;

namespace Gossip.Host.Tests.Api;

/// <summary>Erasing messages that have the header of a latest value.</summary>
[Slow]
public sealed class KeyedErasureTests
{
    [Theory]
    [InlineData(null, true)]
    [InlineData("news", true)]
    [InlineData("prices", false)]
    public async Task A_node_that_has_not_opted_in_needs_force_except_for_a_dead_letter(
        string? letterOf, bool needsForce)
    {
        await using var rig = await ApiRig.StartAsync(new());
        var headers = new Dictionary<string, string> { ["gossip-key"] = "apple" };
        if (letterOf is not null)
        {
            headers["dead-letter-topic"] = letterOf;
        }

        var id = EntryOf(await rig.Node.PublishAsync("news", "1.20", new() { Headers = headers }));
        string[] erase = ["erase", $"{id}", "--api", rig.Server.Address];

        var (_, _, error) = await InProcess.RunAsync(erase);

        Assert.Equal(needsForce, error.Contains("--force", StringComparison.Ordinal));
        Assert.Equal(!needsForce, (await rig.Node.FindAsync(id))!.IsErased);
        Assert.Equal(0, (await InProcess.RunAsync([.. erase, "--force"])).Code);
        Assert.True((await rig.Node.FindAsync(id))!.IsErased);
    }

    [Fact]
    public async Task Force_does_not_erase_a_value_on_a_node_that_has_opted_in()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var values = await rig.Node.OpenLatestAsync<string>("prices");
        var id = EntryOf(await values.PutAsync("apple", "1.20"));

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => rig.Node.EraseAsync(id, force: true));

        Assert.Equal("erase-refused", refusal.Code);
    }

    private static EntryId EntryOf(PublishReceipt receipt) =>
        MessageOrigin.EntryOf(receipt.Id)!.Value;
}
