using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Commands;

/// <summary><c>gossip topics skip</c> continues delivery after a destroyed entry.</summary>
[Row("G7")]
[Slow]
public sealed class SkipCommandTests
{
    [Fact]
    public async Task Diagnose_names_the_command_and_the_command_delivers_what_waited()
    {
        await using var rig = await ApiRig.StartAsync(new(), listen: "127.0.0.1:0");
        using var author = P256Signer.Generate();
        var log = new Forge(author).Chain(2);
        await using (var peer = await HostilePeer.MeetAsync(rig.Node))
        {
            await peer.PushAsync(log[1]);
            await Cluster.UntilAsync(
                async () => await rig.Node.FindAsync(log[1].Id, default) is not null,
                () => "the entry is not stored");
        }

        var output = "";
        await Cluster.UntilAsync(
            async () =>
            {
                (_, output, _) = await RunAsync("diagnose", "--entry", $"{log[1].Id}");
                return output.Contains("gossip topics skip news", StringComparison.Ordinal);
            },
            () => output);
        Assert.Equal(ExitCode.Usage, (await SkipAsync("nonsense")).Code);
        Assert.Equal(ExitCode.Refused, (await SkipAsync(log[1].Dot.Name)).Code);

        Assert.Equal(ExitCode.Done, (await SkipAsync(log[0].Dot.Name)).Code);

        // The entry's header may have to be read first, so delivery can take another commit.
        await Cluster.UntilAsync(
            async () => (await Cluster.ReadAllAsync(rig.Node)).Count > 0,
            () => "the entry is not delivered");
        var delivered = await rig.Node.ReadAsync(new TopicName("news"), 0, 9, default);
        Assert.Equal(log[1], Assert.Single(delivered).Entry);

        Task<(int Code, string Output, string Error)> SkipAsync(string slot) =>
            RunAsync("topics", "skip", "news", slot);
        Task<(int Code, string Output, string Error)> RunAsync(params string[] line) =>
            InProcess.RunAsync([.. line, "--api", rig.Server.Address]);
    }
}
