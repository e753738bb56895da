using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;
using static Gossip.Host.Tests.Accidents.AccidentRig;

namespace Gossip.Host.Tests.Accidents;

/// <summary>A site's process is removed while it is offline, and added again.</summary>
[Slow]
[Row("G34")]
public sealed class RemovedSiteTests
{
    [Fact]
    public async Task It_refuses_new_messages_and_its_unsent_ones_can_be_published_again()
    {
        using var rig = new AccidentRig();
        var (data, unsent) = (rig.PathOf("site"), Texts("unsent", 10));
        var hub = await rig.StartHubAsync();
        var site = await rig.StartSiteAsync(data, hub.Did);
        await EnrolAsync(hub, site);
        await hub.StopAsync();
        await PublishAllAsync(site, OwnSite, unsent);
        await site.StopAsync();
        hub = await rig.StartHubAsync();

        var removal = await hub.PostAsync("/fleet/sites/oslo/remove", []);
        site = await rig.StartSiteAsync(data, hub.Did);

        await site.UntilAsync("its revocation", async () =>
            (bool?)(await site.GetAsync(RunningBuild.PathOf(OwnSite)))["policy"]?["mayWrite"]
            == false);
        var refusal = await Record.ExceptionAsync(() => site.PublishAsync(OwnSite, "refused"));
        Assert.Contains("write-refused", refusal?.Message);
        Assert.Contains("offline", (string?)removal["warning"]);

        await EnrolAsync(hub, site, "?readmit=true");
        await ExpectProblemsAsync(site, "messages-withdrawn");
        var exported = await RunAsync("export");
        Assert.Equal("10 messages published again\n", await RunAsync("republish"));
        Assert.Equal("0 messages published again\n", await RunAsync("republish"));

        Assert.All(unsent, text => Assert.Contains($"\"data\":\"{text}\"", exported));
        await hub.ExpectAsync(Oslo, unsent);
        await ExpectProblemsAsync(site);
        await ExpectProblemsAsync(hub);

        async Task<string> RunAsync(string action)
        {
            var run = await InProcess.RunAsync(["withdrawn", action, OwnSite, "--data", data]);
            return run.Output + run.Error;
        }
    }
}
