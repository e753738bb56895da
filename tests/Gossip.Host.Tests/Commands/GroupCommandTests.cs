using Gossip.Actors;
using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Commands;

/// <summary>Checks <c>gossip group</c> and <c>gossip tail --group</c>.</summary>
public sealed class GroupCommandTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task A_tail_acknowledges_what_it_wrote_and_a_reset_brings_it_back()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await File.WriteAllTextAsync(_file, "a\nb\nc\n");
        await RunAsync(rig, "publish", "news", _file, "--partition-key", "k");
        string[] tail = ["tail", "news", "--group", "g"];

        var unwritable = await GossipCommand.RunAsync(
            [.. tail, "--api", rig.Server.Address], new(json => new(null, TextWriter.Null, json)));
        Assert.Equal(ExitCode.Failed, unwritable);
        Assert.Equal("a\nb\n", await RunAsync(rig, [.. tail, "--count", "2"]));
        Assert.Matches(
            "^{.*\"attempt\":1,.*\"data\":\"c\",\"headers\":{\"partition-key\":\"k\"}}\n$",
            await RunAsync(rig, [.. tail, "--no-follow", "--json"]));
        Assert.Matches(@"news +g +\d +0 +0 +0 +0\n", await RunAsync(rig, "group", "list"));

        await RunAsync(rig, "group", "reset", "news", "g", "1.0");
        Assert.Equal("b\nc\n", await RunAsync(rig, [.. tail, "--no-follow"]));
        Assert.Contains(
            "\"lag\":0,",
            await RunAsync(rig, "group", "reset", "news", "h", "1", "--create", "--json"));
        Assert.Equal(ExitCode.Usage, (await InProcess.RunAsync(
            [.. tail, "--name", "n", "--api", rig.Server.Address])).Code);
    }

    [Fact]
    public async Task Dead_letters_are_shown_until_they_are_sent_back()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var options = new ConsumerGroupOptions
        {
            WorkerName = "shop-0",
            MaxAttempts = 1,
            JoinTimeout = TimeSpan.Zero,
        };
        await using var worker = await rig.Node.Groups.JoinAsync("news", "g", options);
        await File.WriteAllTextAsync(_file, "poison\n");
        await RunAsync(rig, "publish", "news", _file);
        var id = await FailAsync("first\n\u001b[2J");
        string[] letters = ["group", "dead-letters", "news", "g"];

        var shown = await RunAsync(rig, letters);
        Assert.Contains($"{id}  first ", shown);
        Assert.DoesNotContain('\u001b', shown);
        Assert.Contains("\"data\":\"poison\"", await RunAsync(rig, [.. letters, "--json"]));
        Assert.Matches(
            @"news +g +1 +\d +0 +0 +1\n(.*\n)+shop-0 +working +64 ",
            await RunAsync(rig, "group", "show", "news", "g"));

        Assert.Contains("sent back: 1", await RunAsync(rig, "group", "retry", "news", "g"));
        Assert.Equal(id, await FailAsync("second"));
        Assert.Matches("^.*  second\n$", await RunAsync(rig, letters));

        async Task<string> FailAsync(string error)
        {
            var fetched = Assert.Single(await worker.FetchAsync(1, GossipProcess.Deadline));
            await worker.RejectAsync([fetched.Token], error);
            await Cluster.UntilAsync(
                () => Task.FromResult(rig.Node.Groups.List() is [{ DeadLetters: 1, Lag: 0 }]),
                () => "there is no dead letter");
            return fetched.Message.Id;
        }
    }

    private static async Task<string> RunAsync(ApiRig rig, params string[] command)
    {
        var (code, output, error) =
            await InProcess.RunAsync([.. command, "--api", rig.Server.Address]);
        Assert.True(code == ExitCode.Done, error);
        return output.ReplaceLineEndings("\n");
    }
}
