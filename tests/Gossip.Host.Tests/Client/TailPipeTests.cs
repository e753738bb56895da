using System.Diagnostics;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Client;

/// <summary>A named tail acknowledges only what the reader of its pipe has taken.</summary>
[Slow]
public sealed class TailPipeTests
{
    private const string Linux = "test \"$(uname)\" = Linux";

    /// <summary>The shell's <c>read</c> takes exactly one line from a pipe.</summary>
    [ShellFact(Linux)]
    [Row("G13")]
    public async Task Lines_that_the_reader_did_not_take_come_again()
    {
        await using var rig = await AcknowledgementTests.StartAsync(new());

        // This reader stays until the tail has acknowledged something.
        using (var first = Start(rig, "| { read -r a; read -r b; echo $a $b; read -r _ <&3; }"))
        {
            using var late =
                new CancellationTokenSource(GossipProcess.Deadline, TimeProvider.System);
            while (await rig.Node.SubscriptionsAsync(new("news"), default)
                is not [{ Position: > 0 } or { AcknowledgedPayloads: > 0 }])
            {
                await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, late.Token);
            }

            Assert.Equal("0 1\n", await FinishAsync(first));
        }

        var stored = Assert.Single(await rig.Node.SubscriptionsAsync(new("news"), default));
        Assert.Equal((0, 2), (stored.Position, stored.AcknowledgedPayloads));
        using var second = Start(rig, "--count 5 | { read -r a; echo $a; }");
        Assert.Equal("2\n", await FinishAsync(second));
        using var third = Start(rig, "--no-follow | { while read -r a; do echo $a; done; }");
        Assert.Equal("3\n4\n5\n6\n7\n8\n9\n10\n11\n12\n", await FinishAsync(third));
        Assert.Equal(0, Assert.Single(await rig.Node.SubscriptionsAsync(new("news"), default)).Lag);
    }

    /// <summary>The line is larger than the pipe, so the reader leaves during the write.</summary>
    [ShellFact(Linux)]
    [Row("G13")]
    public async Task A_line_that_was_taken_in_part_is_not_acknowledged()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await rig.Node.PublishAsync(new("news"), "first"u8.ToArray(), default);
        await rig.Node.PublishAsync(
            new("news"), Enumerable.Repeat((byte)'x', 200_000).ToArray(), default);

        using var tail = Start(rig, "| head -c 8");

        Assert.Equal("first\nxx", await FinishAsync(tail));
        Assert.Equal(
            1, Assert.Single(await rig.Node.SubscriptionsAsync(new("news"), default)).Position);
    }

    private static Process Start(ApiRig rig, string rest) =>
        Process.Start(new ProcessStartInfo("sh")
        {
            ArgumentList =
            {
                "-c",
                $"exec 3<&0; dotnet \"$0\" tail news --name w --api {rig.Server.Address} {rest}",
                Path.Combine(AppContext.BaseDirectory, "gossip.dll"),
            },
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;

    private static async Task<string> FinishAsync(Process shell)
    {
        shell.StandardInput.Close();
        var output = await shell.StandardOutput.ReadToEndAsync().WaitAsync(GossipProcess.Deadline);
        await shell.WaitForExitAsync().WaitAsync(GossipProcess.Deadline);
        return output;
    }
}
