using Gossip.Tests;

namespace Gossip.Crash.Tests;

/// <summary>A few cuts; the command makes hundreds, and has the control.</summary>
[Trait("Row", "E2")]
[Slow]
public sealed class PowerCutTests
{
    private const string MountsALoop = """
        cd "$(mktemp -d)"; trap 'rm -r "$PWD"' EXIT
        mkdir mount; truncate -s 8M image; mkfs.ext4 -q image
        mount -o loop image mount; umount mount
        """;

    [ShellFact(MountsALoop)]
    public async Task Nothing_that_was_acknowledged_is_lost_with_the_power()
    {
        var report = await new PowerCutRun(Cuts: 2, IsControl: false, Seed: 1).RunAsync(default);

        Assert.True(report is { Acknowledged: > 0, Lost: 0, Damaged: 0 }, $"{report}");
    }

    [ShellFact(MountsALoop)]
    public async Task A_power_cut_during_an_early_push_causes_no_loss_fork_or_warning()
    {
        var report = await new EarlyPushRun(cuts: 2, seed: 1).RunAsync(default);

        Assert.True(report is { Acknowledged: > 0, IsFaultless: true }, $"{report}");
    }
}
