using System.Diagnostics;
using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;
using static Gossip.Host.Tests.Accidents.AccidentRig;

namespace Gossip.Host.Tests.Accidents;

/// <summary>A site is started from a block copy of its disk, which its store cannot detect.
/// </summary>
[Slow]
[Row("G34")]
public sealed class DiskImageTests : IDisposable
{
    private const string CanMount = """
        cd "$(mktemp -d)"; mkdir m; truncate -s 16M d; mkfs.ext4 -q d; mount -o loop d m; umount m
        rm -r "$PWD"
        """;

    /// <summary>
    /// A mount namespace that another test has created meanwhile has a copy of the mount, which
    /// keeps the device busy. Removing the directory ends that copy too.
    /// </summary>
    private const string Unmount = "umount m; rmdir m; mkdir m";

    private readonly AccidentRig _rig = new();

    public void Dispose() => _rig.Dispose();

    [ShellFact(CanMount)]
    public async Task The_hub_keeps_the_messages_that_the_image_lacks()
    {
        var device = await RunAsync(
            "mkdir m; truncate -s 64M disk; mkfs.ext4 -q disk; losetup --find --show disk");
        try
        {
            await RunAsync($"mount {device} m");
            var (data, sent) = (_rig.PathOf("m/site"), Texts("sent", 20));
            var hub = await _rig.StartHubAsync();
            var site = await _rig.StartSiteAsync(data, hub.Did);
            await EnrolAsync(hub, site);
            await site.PublishAsync(OwnSite, "before");
            await site.StopAsync();
            await RunAsync($"{Unmount}; dd if={device} of=image bs=1M; mount {device} m");
            site = await _rig.StartSiteAsync(data, hub.Did);
            await site.ExpectEqualRoundAsync(hub);
            await PublishAllAsync(site, OwnSite, sent);
            await hub.ExpectAsync(Oslo, ["before", .. sent]);
            await site.StopAsync();
            await hub.StopAsync();

            await RunAsync(
                $"{Unmount}; dd if=image of={device} bs=1M conv=fsync; mount {device} m");
            site = await _rig.StartSiteAsync(data, hub.Did);
            await site.PublishAsync(OwnSite, "offline");
            hub = await _rig.StartHubAsync();
            await site.ExpectEqualRoundAsync(hub);

            await hub.ExpectAsync(Oslo, ["before", "offline", .. sent]);
            await site.ExpectAsync(OwnSite, ["before", "offline", .. sent]);
            await ExpectProblemsAsync(hub);
            await ExpectProblemsAsync(site);

            // Readers on the site have seen the positions up to 21 for other messages.
            var page = await site.GetAsync($"{RunningBuild.PathOf(OwnSite)}/entries?after=0");
            Assert.InRange((long)page["next"]!, 1_000_000, long.MaxValue);
            await site.StopAsync();
            Assert.Contains("from a disk image or a snapshot", $"{site.Log}");
        }
        finally
        {
            await RunAsync($"umount --lazy m || true; losetup --detach {device}");
        }
    }

    private async Task<string> RunAsync(string line)
    {
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-ec", line])
        {
            WorkingDirectory = _rig.PathOf(""),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = await shell.StandardOutput.ReadToEndAsync();
        var errors = await shell.StandardError.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.True(shell.ExitCode == 0, $"{line}: {errors}");
        return output.Trim();
    }
}
