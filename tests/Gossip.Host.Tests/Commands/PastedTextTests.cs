using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>White space around a pasted DID or reference is ignored.</summary>
[Slow]
public sealed class PastedTextTests
{
    [Fact]
    public async Task Commands_accept_a_DID_and_a_reference_with_white_space()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var other = P256Signer.Generate();
        var did = $" {other.Self}\r";
        var own = $" team@{rig.Node.Did}\r";
        var reference = $"\tjobs@{other.Self}/{new string('a', 64)} \r\n";
        string[][] commands =
        [
            ["topics", "create", "team"],
            ["topics", "invite", own, did],
            ["topics", "show", own],
            ["verify", own],
            ["topics", "join", reference],
            ["peers", "block", did],
            ["peers", "unblock", did],
            ["topics", "join", "gossip.trust"],
            ["trust", "explain", did, "--from", did],
        ];

        foreach (var command in commands)
        {
            using var errors = new StringWriter();
            var code = await GossipCommand.RunAsync(
                [.. command, "--api", rig.Server.Address],
                new(isJson => new(TextWriter.Null, errors, isJson)));

            // The invited node never connects, so verify finds the topic but no peer.
            var hasNoPeer = $"{errors}".Contains("nothing was compared", StringComparison.Ordinal);
            Assert.True(code == ExitCode.Done || hasNoPeer, $"{command[0]} {command[1]}: {errors}");
        }

        Assert.NotNull(rig.Node.Find(TopicName.Of("jobs", other.Self)));
    }

    [Fact]
    public void The_library_accepts_a_reference_with_white_space_but_a_name_stays_strict()
    {
        using var owner = P256Signer.Generate();
        var name = $"jobs@{owner.Self}";
        var reference = $"{name}/{new string('a', 64)}";

        Assert.Equal(reference, $"{TopicRef.Parse($" {reference}\r\n")}");
        Assert.Equal(name, TopicText.Parse($" {name}\n").Name.Value);
        Assert.Equal(
            owner.Self,
            System.ComponentModel.TypeDescriptor.GetConverter(typeof(Did))
                .ConvertFromInvariantString($"{owner.Self} "));

        // Names that peers send are read with the constructor.
        Assert.Throws<FormatException>(() => new TopicName($"{name} "));
    }
}
