using Gossip.Tests;
using static Gossip.Host.Tests.Accidents.AccidentRig;

namespace Gossip.Host.Tests.Accidents;

/// <summary>A hub's process is restored from a backup that is older than one of its sites.
/// </summary>
[Slow]
[Row("G34")]
public sealed class RestoredHubTests
{
    [Fact]
    public async Task Adding_the_site_again_brings_back_its_topic_and_its_messages()
    {
        using var rig = new AccidentRig();
        var hub = await rig.StartHubAsync();
        await hub.StopAsync();
        CopyFiles(rig.PathOf("hub"), rig.PathOf("restored"));
        hub = await rig.StartHubAsync();
        var site = await rig.StartSiteAsync(rig.PathOf("site"), hub.Did);
        await EnrolAsync(hub, site);
        await site.PublishAsync(OwnSite, "before");
        await hub.ExpectAsync(Oslo, ["before"]);
        await hub.StopAsync();

        hub = await rig.StartHubAsync("restored");
        await site.PublishAsync(OwnSite, "refused");
        await ExpectProblemsAsync(site, "site-refused");
        await ExpectProblemsAsync(hub, "topic-forgotten");
        await EnrolAsync(hub, site);
        await hub.PublishAsync(Oslo, "command");
        await hub.PublishAsync("fleet@hub", "prices");

        await hub.ExpectAsync(Oslo, ["before", "refused", "command"]);
        await site.ExpectAsync(OwnSite, ["before", "refused", "command"]);
        await site.ExpectAsync("fleet@hub", ["prices"]);
        await ExpectProblemsAsync(site);
        await ExpectProblemsAsync(hub);
    }

    private static void CopyFiles(string source, string target)
    {
        Directory.CreateDirectory(target);
        foreach (var file in Directory.GetFiles(source))
        {
            File.Copy(file, Path.Combine(target, Path.GetFileName(file)));
        }
    }
}
