using System.Text.Json;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Node;

/// <summary>
/// Does <c>gossip topics</c> let in whom its owner invites, and nobody else? Two real processes.
/// </summary>
[Trait("Row", "D6")]
[Slow]
public sealed class PolicyTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_topic_is_made_shared_and_taken_back_by_its_commands()
    {
        var (a, b) = (Folder("a"), Folder("b"));
        using var owner = await GossipProcess.StartNodeAsync(a);
        using var guest = await GossipProcess.StartNodeAsync(
            b, "--bootstrap", owner.Listen);
        var made = await JsonAsync(["topics", "create", "plans", "--data", a]);
        var (name, reference) = (Text(made, "topic"), Text(made, "ref"));
        var did = guest.Did;

        await JsonAsync(["topics", "join", reference, "--data", b]);
        var refused = await GossipProcess.RunAsync(
            "too early\n", ["publish", name, "--data", b]);
        Assert.Equal(4, refused.Code);
        Assert.Contains($"an invitation for {did}", refused.Error, StringComparison.Ordinal);

        var policy = await JsonAsync(["topics", "invite", name, did, "--data", a]);
        Assert.Equal("writer", Text(policy.GetProperty("members")[0], "right"));
        await GossipProcess.RunAsync("hello\n", ["publish", name, "--data", a]);
        var tail = await GossipProcess.RunAsync("tail", name, "--count", "1", "--data", b);
        Assert.Equal(0, tail.Code);
        Assert.Contains("hello", tail.Output, StringComparison.Ordinal);

        var answer = await GossipProcess.RunAsync(
            "hello back\n", ["publish", name, "--acks", "1", "--data", b]);
        Assert.True(answer.Code == 0, answer.Error);

        var revoked = await JsonAsync(["topics", "revoke", name, did, "--data", a]);
        Assert.Equal(0, revoked.GetProperty("members").GetArrayLength());
        var closed = (await JsonAsync(["topics", "--closed", "--data", a]))
            .GetProperty("closures").EnumerateArray().Single();
        Assert.Equal((name, did), (Text(closed, "topic"), Text(closed, "author")));
        Assert.Equal("revocation", Text(closed, "kind"));
        Assert.Equal(2, closed.GetProperty("slot").GetInt64());
        Assert.Equal(0, closed.GetProperty("disputed").GetInt64());
        Assert.False(closed.TryGetProperty("first", out _));
        var table = await InProcess.RunAsync("topics", "--closed", "--wide", "--data", a);
        Assert.Matches($@"revocation +0 +[0-9a-f]{{16}} +- +- +{did}", table.Output);

        var twice = await InProcess.RunAsync("topics", "revoke", name, did, "--data", a);
        Assert.Equal(4, twice.Code);
        Assert.Contains("not an invited node", twice.Error, StringComparison.Ordinal);
        var taken = await InProcess.RunAsync("topics", "create", "plans", "--data", a);
        Assert.Equal(4, taken.Code);
        var foreign = await InProcess.RunAsync("topics", "invite", name, did, "--data", b);
        Assert.Equal(4, foreign.Code);
    }

    [Fact]
    public async Task A_delegate_that_is_successor_too_takes_over_and_writes()
    {
        var (a, b) = (Folder("a"), Folder("b"));
        using var owner = await GossipProcess.StartNodeAsync(a);
        using var heir = await GossipProcess.StartNodeAsync(b, "--bootstrap", owner.Listen);
        var gated = await InProcess.RunAsync(
            "topics", "create", "circle", "--min-trust", "0.3", "--data", a);
        Assert.NotEqual(0, gated.Code);
        Assert.Contains("trust-gated", gated.Error, StringComparison.Ordinal);

        var made = await JsonAsync(
            ["topics", "create", "plans", "--keep-seconds", "86400", "--data", a]);
        var name = Text(made, "topic");
        await JsonAsync(["topics", "join", Text(made, "ref"), "--data", b]);
        await JsonAsync(["topics", "appoint", name, heir.Did, "delegate", "--data", a]);
        await JsonAsync(["topics", "appoint", name, heir.Did, "successor", "--data", a]);

        // Nothing says that the two are connected yet; and an invitation is offered in its time.
        var policy = "";
        await Cluster.UntilAsync(
            async () => (policy = (await InProcess.RunAsync("topics", "policy", name, "--data", b))
                .Output).Contains("successor", StringComparison.Ordinal),
            () => policy);

        var taken = await InProcess.RunAsync("topics", "take-over", name, "--data", b);
        Assert.True(taken.Code == 0, taken.Error);
        Assert.Contains($"owner: {heir.Did}", taken.Output, StringComparison.Ordinal);
        Assert.Contains("keeps: entries for 86400 s", taken.Output, StringComparison.Ordinal);
        var published = await GossipProcess.RunAsync("mine now\n", ["publish", name, "--data", b]);
        Assert.True(published.Code == 0, published.Error);
    }

    private string Folder(string name) => Path.Combine(_directory.FullName, name);

    private static string Text(JsonElement element, string property) =>
        element.GetProperty(property).GetString()!;

    private static async Task<JsonElement> JsonAsync(string[] arguments)
    {
        var run = await InProcess.RunAsync([.. arguments, "--json"]);
        Assert.True(run.Code == 0, run.Error + run.Output);
        using var document = JsonDocument.Parse(run.Output);
        return document.RootElement.Clone();
    }
}
