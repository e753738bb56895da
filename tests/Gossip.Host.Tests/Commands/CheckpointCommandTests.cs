using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Doctor;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>What an operator sees of checkpoints, and can do about them.</summary>
[Row("G16")]
[Slow]
public sealed class CheckpointCommandTests : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    public async Task The_doctor_names_the_successor_that_has_not_acknowledged_a_checkpoint()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var heir = P256Signer.Generate();
        var (_, topic) = await rig.Node.Policies.CreateAsync("shop", new(), default);
        ApiAddressFile.Write(_data.FullName, rig.Server.Address);
        Assert.Matches("No checkpoint is waiting", (await AcceptAsync(rig, $"{topic}")).Output);
        var accepted = await AcceptAsync(rig, $"{topic}", "--skip-missing", "Cart");
        Assert.Matches(@"accepted checkpoint \d+ of Cart with 0 entities", accepted.Output);
        Assert.Equal(FindingLevel.Ok, (await FindingAsync()).Level);

        await rig.Node.Policies.AppointAsync(topic, heir.Self, PolicyRole.Successor, default);
        var finding = await FindingAsync();
        Assert.Equal(FindingLevel.Warning, finding.Level);
        Assert.Matches($"of Cart in '{topic}' is acknowledged by {heir.Self}", finding.Text);
    }

    [Fact]
    public async Task Accepting_refuses_bad_input_and_publishes_nothing()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var (_, topic) = await rig.Node.Policies.CreateAsync("shop", new(), default);
        (string Reason, string[] Arguments)[] cases =
        [
            ("Only the owner", ["news"]),
            ("did", [$"{topic}", "--from", "nobody"]),
            ("not 'a/b'", [$"{topic}", "--skip-missing", "a/b"]),
            ("not both", [$"{topic}", "--skip-missing", "Cart", "--from", $"{rig.Node.Did}"]),
        ];
        foreach (var (reason, arguments) in cases)
        {
            var (code, _, error) = await AcceptAsync(rig, arguments);
            Assert.NotEqual(ExitCode.Done, code);
            Assert.Contains(reason, error, StringComparison.Ordinal);
        }

        Assert.Equal(0, await rig.Node.CountAsync(topic, 0, default));
    }

    private static Task<(int Code, string Output, string Error)> AcceptAsync(
        ApiRig rig, params string[] arguments) => InProcess.RunAsync(
            ["topics", "accept-checkpoints", .. arguments, "--api", rig.Server.Address]);

    private async Task<Finding> FindingAsync() => Assert.Single(
        (await RunningNode.TryExamineAsync(_data.FullName, url => new(url), default))!,
        finding => finding.Check == CheckpointCheck.Name);
}
