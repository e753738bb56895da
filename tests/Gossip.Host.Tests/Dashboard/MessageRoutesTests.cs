using System.Text;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Dashboard;

/// <summary>The pages and the single messages that the dashboard reads.</summary>
[Row("G8")]
[Slow]
public sealed class MessageRoutesTests
{
    private const string Path = "/dashboard/topics/news/messages";

    private static readonly TopicName News = new("news");

    [Fact]
    public async Task Paging_in_either_direction_shows_each_selected_message_once()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var all = new List<(string Text, bool IsRare)>();
        foreach (var size in new[] { 1, 7, 1, 1, 1, 1, 3, 1, 1, 12, 1, 2 })
        {
            var batch = Enumerable.Range(all.Count, size)
                .Select(i => (Text: $"{i}", IsRare: i % 9 == 0)).ToList();
            all.AddRange(batch);
            await rig.Node.PublishAsync(
                News, [.. batch.Select(m => Message(m.Text, m.IsRare ? "a.rare" : "a.b"))]);
        }

        foreach (var (subject, limit) in new (string?, int)[]
            { (null, 100), (null, 1), ("*.rare", 100), ("*.rare", 2) })
        {
            var filter = subject is null ? null : new MessageSelector { Subject = subject };
            var browser = new MessageBrowser(rig.Node.ReaderOf(News), 12, filter?.ToFilter())
            {
                PageMessages = 3,
                SearchEntriesMax = limit,
            };
            var expected = all.Where(m => subject is null || m.IsRare).Select(m => m.Text).ToList();

            List<MessagePageShape> back = [await browser.BeforeAsync(browser.End, default)];
            while (back[^1].Older is { } older && back.Count < 100)
            {
                back.Add(await browser.BeforeAsync(Place(older), default));
            }

            List<MessagePageShape> forth = [back[^1]];
            while (forth[^1].Newer is { } newer && forth.Count < 100)
            {
                forth.Add(await browser.FromAsync(Place(newer), default));
            }

            Assert.Equal(expected, back.SelectMany(Texts).Reverse());
            Assert.Equal(expected, forth.SelectMany(page => Texts(page).Reverse()));
            Assert.All(back.Concat(forth), page => Assert.InRange(page.Messages.Length, 0, 3));
            Assert.Equal(limit < 100, back.Any(page => page.Searched == limit));
        }

        static MessagePosition Place(string text) =>
            new(long.Parse(text.Split('.')[0], null), int.Parse(text.Split('.')[1], null));
    }

    [Fact]
    public async Task A_time_leads_to_the_messages_before_it_or_to_the_first_ones()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var times = new List<long>();
        foreach (var text in new[] { "a", "b", "c" })
        {
            var receipt = await rig.Node.PublishAsync(News, Encoding.UTF8.GetBytes(text));
            times.Add((await rig.Node.FindAsync(receipt.Entry))!.Header.Time);
            SpinWait.SpinUntil(
                () => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() > times[^1]);
        }

        var middle = await PageAsync(rig, $"?time={times[2]}");
        Assert.Equal(["b", "a"], Texts(middle));
        Assert.Equal(["c"], Texts(await PageAsync(rig, $"?from={middle.Newer}")));
        foreach (var time in new[] { 0, times[2] + 1 })
        {
            var page = await PageAsync(rig, $"?time={time}");
            Assert.Equal(["c", "b", "a"], Texts(page));
            Assert.Equal((null, null), (page.Older, page.Newer));
        }

        foreach (var (asked, status) in new[]
        {
            ("?time=-1", 400), ("?time=999999999999999999", 400), ("?before=0.0", 400),
            ("?from=1", 400), ("?subject=a..b", 400), ("/x", 400), ("/1.1", 404), ("/4.0", 404),
            ($"?before={long.MaxValue}.1", 200), ($"?from={long.MaxValue}.1", 200),
        })
        {
            using var answer = await rig.Client().GetAsync(Path + asked);
            Assert.Equal((asked, status), (asked, (int)answer.StatusCode));
        }
    }

    [Fact]
    public async Task Large_messages_are_shortened_and_erased_ones_are_marked()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var headers = Enumerable.Range(0, 150)
            .Select(i => KeyValuePair.Create($"h{i}", new string('v', 1001)));
        await rig.Node.PublishAsync(
            News, [new Payload(Encoding.UTF8.GetBytes(new string('€', 80_000)), [.. headers])]);
        await rig.Node.PublishAsync(News, new byte[200_000]);
        await rig.Node.EraseAsync((await rig.Node.PublishAsync(News, "secret"u8.ToArray())).Entry);

        Assert.Equal(
            [(null, null), (200_000, null), (240_000, new string('€', 66))],
            (await PageAsync(rig, "")).Messages.Select(row => (row.Bytes, row.Text)));
        var text = await DetailAsync("1.0");
        Assert.Equal(new string('€', 65_536 / 3), text.Text);
        Assert.Equal((240_000, 150, 100), (text.Bytes, text.HeaderCount, text.Headers.Length));
        Assert.Equal(["h0", $"{new string('v', 1000)}…"], text.Headers[0]);
        Assert.Equal(4096, Convert.FromBase64String((await DetailAsync("2.0")).Base64!).Length);
        using var erased = await rig.Client().GetAsync($"{Path}/3.0");
        Assert.Equal((404, "entry-unknown"), await ApiAnswer.ReadAsync(erased));

        async Task<MessageDetailShape> DetailAsync(string at) => JsonSerializer.Deserialize(
            await rig.Client().GetStringAsync($"{Path}/{at}"),
            DashboardJson.Shared.MessageDetailShape)!;
    }

    private static Payload Message(string text, string subject) =>
        new(Encoding.UTF8.GetBytes(text), [new("subject", subject)]);

    private static IEnumerable<string> Texts(MessagePageShape page) =>
        page.Messages.Select(row => row.Text!);

    private static async Task<MessagePageShape> PageAsync(ApiRig rig, string query) =>
        JsonSerializer.Deserialize(
            await rig.Client().GetStringAsync(Path + query),
            DashboardJson.Shared.MessagePageShape)!;
}
