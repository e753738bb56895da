using System.Net;
using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>What <c>gossip verify</c> says, and how it ends.</summary>
public sealed class VerifyCommandTests
{
    [Fact]
    public async Task A_line_for_each_topic_and_its_exit_code_tell_the_state()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var body = new StringContent("hello");
        using var published = await rig.Client().PostAsync("/topics/news/entries", body);
        Assert.Equal(HttpStatusCode.OK, published.StatusCode);

        var api = rig.Server.Address;
        var (code, output, error) = await InProcess.RunAsync("verify", "--api", api);
        Assert.Equal(
            (ExitCode.Done, "news: 1 entry, all intact; no peer to compare with\n"),
            (code, output));
        Assert.DoesNotContain("gossip:", error, StringComparison.Ordinal);

        (code, _, error) = await InProcess.RunAsync("verify", "olds", "--api", api);
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("has not joined topic 'olds'", error, StringComparison.Ordinal);
    }

    [Fact]
    [Row("G57")]
    public async Task It_fails_if_the_node_expects_peers_and_has_none()
    {
        await using var rig = await ApiRig.StartAsync(
            new(), with: options => options with { Bootstrap = [Ports.FindAddress()] });

        var (code, output, error) =
            await InProcess.RunAsync("verify", "news", "--api", rig.Server.Address);

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains("all intact", output, StringComparison.Ordinal);
        Assert.Contains("nothing was compared", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Damage_and_peers_that_differ_are_named()
    {
        var text = VerifyCommand.Text(Output.ShortNames.None, new(
            "news", true, 9, 12, 1, 3,
            [new("did:key:z1/07", 4, 4, "its signature is wrong"),
                new("did:key:z1/07", 1, 1023, "3 of 12 entries are not there")],
            [new("did:key:z2", true, "equal"), new("did:key:z3", false, "roots differ")]));
        Assert.Equal(
            """
            news: 9 entries, 1 damaged, 3 missing; in sync with 1 of 2 peers
              did:key:z1/07 #4: its signature is wrong
              did:key:z1/07 #1-1023: 3 of 12 entries are not there
              differs from did:key:z3: roots differ
            """,
            text);
    }
}
