using System.Diagnostics.Metrics;
using Gossip.Actors;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Host.Configuration;
using Gossip.Host.Tests.Api;
using Gossip.Host.Tests.Dashboard;
using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;
using static Microsoft.Playwright.Assertions;

namespace Gossip.Host.Tests.Commands;

[Row("G45")]
[Slow]
public sealed class RecurringCommandTests(Browser browser) : IClassFixture<Browser>, IDisposable
{
    internal const string Key = "gossip.recurring-messages";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-recurring-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task The_command_publishes_and_an_old_member_gets_each_message_once(string release)
    {
        const string Hocon = Key + """
             = [{
              name = tick, cron = "* * * * * *", time-zone = "Asia/Tokyo", topic = news
              message = "tick {at}"
            }]
            """;
        using var old = await RunningBuild.StartAsync(release, PathOf("old"));
        using var node = await RunningBuild.StartAsync(Builds.Current, PathOf("new"), old, Hocon);

        await old.UntilAsync("two messages", async () =>
            (await old.GetAsync("/topics/news/entries"))["entries"]!.AsArray().Count > 1);
        await node.StopAsync();

        var entries = (await old.GetAsync("/topics/news/entries"))["entries"]!.AsArray();
        var texts = entries.Select(entry => (string)entry!["payloads"]![0]!["data"]!).ToList();
        Assert.All(texts, text => Assert.Matches(@"^tick [\d-]{10}T[\d:]{8}Z$", text));
        Assert.Distinct(texts);
        await old.StopAsync();
        Assert.DoesNotContain("cannot be published", $"{old.Log}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("name = a, topic = b, cron = \"0 2\"", "'0 2' is invalid")]
    [InlineData("name = a, topic = b", "needs a text for 'cron'")]
    [InlineData("name = a, topic = b, cron = \"@daily\", zone = UTC", "'zone' is unknown")]
    [InlineData("name = a, topic = b, cron = \"@daily\", time-zone = Mars", "'Mars' is unknown")]
    [InlineData("name = a, topic = \"b c\", cron = \"@daily\"", "A topic name")]
    public async Task A_mistake_in_the_file_is_named_with_its_line(string fields, string cause)
    {
        await File.WriteAllTextAsync(PathOf("node.conf"), $"\n{Key} = [{{ {fields} }}]");

        var (code, output, error) = await InProcess.RunAsync(["check", PathOf("node.conf")]);

        Assert.NotEqual(0, code);
        Assert.Contains("node.conf:2", output + error, StringComparison.Ordinal);
        Assert.Contains(cause, output + error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("W. Europe Standard Time", "Europe/Berlin", "2027-07-01T02:00:00Z")]
    [InlineData(" Tokyo Standard Time", "Asia/Tokyo", "2027-07-01T19:00:00Z")]
    [InlineData("Europe/Oslo", "Europe/Oslo", "2027-07-01T02:00:00Z")]
    public void A_zone_can_have_its_Windows_or_its_IANA_name(string name, string iana, string next)
    {
        var july = new DateTimeOffset(2027, 7, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();

        var setting = (RecurringSetting)RecurringSetting.Type.FromFields!(
            [("name", "a"), ("topic", "b"), ("cron", "0 4 * * *"), ("time-zone", name)])!;

        var cron = setting.Declared.Cron;
        Assert.Equal(OperatingSystem.IsWindows() ? name.Trim() : iana, cron.ZoneName);
        Assert.Equal(next, CronSchedule.FormatUtc(cron.FindNext(july)));
    }

    [Fact]
    [Row("G54")]
    public async Task The_check_refuses_a_pasted_expression_until_it_is_translated()
    {
        var (code, error) = await CheckAsync("0 14 * * ? *");

        Assert.NotEqual(0, code);
        Assert.Matches(@"(?s)EventBridge.*'0 14 \* \* \*'", error);
        Assert.Equal(0, (await CheckAsync("0 14 * * *")).Code);

        async Task<(int Code, string Error)> CheckAsync(string cron)
        {
            await File.WriteAllTextAsync(
                PathOf("node.conf"), $"{Key} = [{{ name = a, topic = b, cron = \"{cron}\" }}]");
            var (exit, _, text) = await InProcess.RunAsync(["check", PathOf("node.conf")]);
            return (exit, text);
        }
    }

    [Fact]
    public async Task The_list_shows_recurring_messages_apart_from_delayed_ones()
    {
        await using var rig = await StartWithJobAsync();
        var later = new PublishOptions { Delay = TimeSpan.FromDays(1), DelayKey = "reminder" };
        await rig.Node.PublishAsync("jobs", "pay", later);

        var (_, output, _) =
            await InProcess.RunAsync(["delayed", "list", "jobs", "--api", rig.Server.Address]);

        Assert.Matches(@"reminder(.|\n)*leap +0 12 29 2 \* +UTC +never +20.* waiting", output);
        Assert.DoesNotContain("gossip-recurring", output, StringComparison.Ordinal);
    }

    [BrowserFact]
    public async Task The_dashboard_shows_recurring_messages_and_outboxes()
    {
        await using var rig = await StartWithJobAsync();
        using var meter = new Meter(new MeterOptions(GossipNode.MeterName) { Scope = rig.Node });
        foreach (var name in "backlog age.seconds delayed failing published".Split(' '))
        {
            var seven = new Measurement<long>(7, [new("context", "<Shop>")]);
            meter.CreateObservableGauge($"gossip.outbox.{name}", () => seven);
        }

        var page = await browser.OpenAsync($"{rig.Server.Address}/dashboard/");

        await Expect(page.Locator("#recurring td"))
            .ToContainTextAsync(["leap", "jobs", "0 12 29 2 * (UTC)", "never", "20"]);
        await Expect(page.Locator("#outboxes td"))
            .ToHaveTextAsync(["<Shop>", "7", "7 s", "7", "7", "7"]);
    }

    private static async Task<ApiRig> StartWithJobAsync()
    {
        var rig = await ApiRig.StartAsync(new());
        await rig.Node.DeclareRecurringMessageAsync("leap", "0 12 29 2 *", "jobs", _ => "");
        await rig.Node.WaitUntilIdleAsync(TimeSpan.FromMinutes(2));
        return rig;
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);
}
