using Gossip.Actors;
using Gossip.Actors.Messaging.Reading.Cursors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Xunit.Abstractions;

namespace Gossip.Tests.Cursors;

/// <summary>Cursors in a topic with 3,000 logs, which were written one after the other.</summary>
[Row("G22")]
[Slow]
public sealed class OldLogsCursorTests
{
    private const int Logs = 3000;
    private const long Epoch = 1_700_000_000_000;

    private static readonly TopicName Topic = new("news");

    private readonly ITestOutputHelper _output;
    private readonly TestLog[] _logs = [.. Enumerable.Range(0, Logs).Select(NewLog)];
    private readonly Entry[][] _entries;

    public OldLogsCursorTests(ITestOutputHelper output)
    {
        _output = output;
        var random = new Random(1);
        _entries =
        [
            .. _logs.Select((log, hour) =>
                Enumerable.Range(0, random.Next(2, 5)).Select(_ => Write(log, hour)).ToArray()),
        ];
    }

    private IEnumerable<Entry> All => _entries.SelectMany(log => log);

    private IEnumerable<Entry> Shuffled =>
        _entries.OrderBy(log => log[0].Id).SelectMany(log => log);

    private IEnumerable<Dot> LastSlots => _entries.Select(log => log[^1].Dot);

    [Theory]
    [InlineData(false, 2600)]
    [InlineData(true, 4096)]
    public async Task Every_cursor_is_exact_on_a_node_with_another_order(
        bool isIssuerShuffled, int lengthMax)
    {
        var first = await OpenAsync(isIssuerShuffled ? Shuffled : All);
        var second = await OpenAsync(isIssuerShuffled ? All : Shuffled);
        var read = await ReadAsync(await first.ReadAsync(StartAt.Beginning));
        var lengths = read.Skip(600).Select(each => each.Mark.CursorAfter(0).Length).ToList();
        _output.WriteLine($"{lengths.Min()} to {lengths.Max()} characters");
        Assert.InRange(lengths.Max(), 0, lengthMax);

        // Backwards, because an earlier cursor must not cover what was folded for a later one.
        foreach (var count in new[] { read.Count, 4502, 4500, 700 })
        {
            Assert.Equal(
                second.Order.Except(first.Order.Take(count)),
                await ResumeAsync(second, read[count - 1].Mark.CursorAfter(0)));
        }

        Assert.Equal(0, second.Warnings);
    }

    [Fact]
    public async Task A_reader_that_began_on_an_empty_node_has_cursors_for_other_nodes()
    {
        var first = await OpenAsync([]);
        var reader = await first.ReadAsync(StartAt.Now);
        await first.DeliverAsync(_entries.Select(log => log[0]));
        await ReadAsync(reader);
        await first.DeliverAsync(_entries.SelectMany(log => log[1..]));
        await ReadAsync(reader);

        Assert.Empty(await ResumeAsync(await OpenAsync(All), reader.Cursor));
    }

    [Fact]
    public async Task A_node_that_is_catching_up_waits_instead_of_repeating()
    {
        var cursor = await EndOfAsync(await OpenAsync(All));
        var next = Write(NewLog(Logs), Logs);
        var second = await OpenAsync(Shuffled.Take(2000));
        second.Arriving = [.. Shuffled.Skip(2000), next];

        Assert.Equal([next], await ResumeAsync(second, cursor));
    }

    [Fact]
    public async Task A_node_that_is_cut_off_passes_over_the_logs_that_it_gets_later()
    {
        var cursor = await EndOfAsync(await OpenAsync(All));
        var second = await OpenAsync(_entries[2..^18].SelectMany(log => log));
        var reader = await second.ReadAsync(StartAt.After(cursor));
        var passedOn = reader.Cursor;
        await second.DeliverAsync([.. All.Except(second.Order)]);

        Assert.Empty(await ReadAsync(reader));
        Assert.Empty(await ResumeAsync(await OpenAsync(All), passedOn));
    }

    [Theory]
    [InlineData(3, 3, true)]
    [InlineData(300, 3, false)]
    public async Task Old_logs_that_grow_or_arrive_late_are_read_without_repeats(
        int grown, int unknown, bool deletesOldHeads)
    {
        var cursor = await EndOfAsync(await OpenAsync(All));
        Entry[] news =
        [
            .. Enumerable.Range(0, grown).Select(i => Write(_logs[7 * i], Logs + 1)),
            .. Enumerable.Range(0, unknown).Select(i => Write(NewLog(Logs + i), 900 * i)),
        ];
        var second = await OpenAsync([.. All, .. news]);
        await second.TrimAsync(deletesOldHeads ? news.Select(entry => entry.Dot) : []);

        Assert.Equal(news, await ResumeAsync(second, cursor));
    }

    [Fact]
    public async Task Many_unknown_old_logs_repeat_only_their_period_and_only_on_another_node()
    {
        var first = await OpenAsync(All);
        var cursor = await EndOfAsync(first);
        var late = Enumerable.Range(Logs, 50).Select(i => Write(NewLog(i), Logs - 40)).ToList();
        await first.DeliverAsync(late);
        var second = await OpenAsync([.. late, .. All]);

        Assert.Equal(late, await ResumeAsync(first, cursor));
        Assert.Equal(
            [.. late, .. _entries[^64..^32].SelectMany(log => log)],
            await ResumeAsync(second, cursor));
        Assert.Equal((0, 1), (first.Warnings, second.Warnings));
    }

    [Fact]
    public async Task A_reader_that_resumes_by_its_place_gets_what_its_node_lacked_then()
    {
        var (node, cursor) = await IssueUnprovableCursorAsync();
        var log = NewLog(2 * Logs);
        var lost = Write(log, Logs);
        await node.DeliverAsync(Write(log, Logs));
        var reader = await node.ReadAsync(StartAt.After(cursor));
        await ReadAsync(reader);
        await node.DeliverAsync(lost);

        Assert.Equal([lost], (await ReadAsync(reader)).Select(each => each.Entry));
    }

    [Fact]
    public async Task A_reader_that_resumes_by_its_place_gets_deleted_messages_from_an_archive()
    {
        var (node, cursor) = await IssueUnprovableCursorAsync();
        var deleted = Write(_logs[^1], Logs);
        var kept = Write(_logs[^1], Logs);
        await node.DeliverAsync(deleted, kept);
        var archive = await OpenAsync(node.Order);
        await node.TrimAsync([kept.Dot]);

        var read = await ReadAsync(await node.ReadAsync(StartAt.After(cursor)));
        var afterReport = Assert.Single(read, each => each.Missed == 1).Mark.CursorAfter(0);
        var again = await ReadAsync(await node.ReadAsync(StartAt.After(afterReport)));

        Assert.Equal(0, again.Sum(each => each.Missed));
        Assert.Equal([deleted], await ResumeAsync(archive, read[^1].Mark.CursorAfter(0)));
    }

    [Fact]
    public async Task A_cursor_outlives_replaced_nodes_whose_peers_delete_whole_logs()
    {
        var cursor = await EndOfAsync(await OpenAsync(_entries[..10].SelectMany(log => log)));
        for (var deleted = 0; deleted < 400; deleted += 10)
        {
            var held = _entries[deleted..(deleted + 20)];
            var node = await OpenAsync(held.SelectMany(log => log));
            await node.LoseAsync(LastSlots.Take(deleted));
            var read = await ReadAsync(await node.ReadAsync(StartAt.After(cursor)));
            cursor = read[^1].Mark.CursorAfter(0);

            Assert.Equal(held[10..].SelectMany(log => log), read.Select(each => each.Entry));
            Assert.Equal(0, read.Sum(each => each.Missed));
        }
    }

    [Fact]
    public async Task Other_logs_with_the_same_times_are_not_taken_for_those_of_the_cursor()
    {
        var cursor = await EndOfAsync(await OpenAsync(All));
        var second =
            await OpenAsync(Enumerable.Range(0, Logs).Select(i => Write(NewLog(Logs + i), i)));

        Assert.Equal(second.Order, await ResumeAsync(second, cursor));
    }

    [Fact]
    public async Task What_retention_deleted_is_reported_once_and_delivered_where_it_remains()
    {
        var (whole, trimmed) = (await OpenAsync(All), await OpenAsync(All));
        var other = await OpenAsync(Shuffled);
        await trimmed.TrimAsync(LastSlots);
        await other.TrimAsync(LastSlots);
        var unread = _entries[1000..].SelectMany(log => log).ToList();
        var early = (await whole.ReadAsync(StartAt.Last(unread.Count))).Cursor;

        var read = await ReadAsync(await trimmed.ReadAsync(StartAt.After(early)));
        var middle = read[999].Mark.CursorAfter(0);
        var rest = await ReadAsync(await other.ReadAsync(StartAt.After(middle)));

        Assert.Equal(trimmed.Order[1000..], read.Select(each => each.Entry));
        Assert.Equal(unread.Count - 2000, read.Sum(each => each.Missed));
        Assert.Equal(other.Order.Except(trimmed.Order[..2000]), rest.Select(each => each.Entry));
        Assert.Equal(0, rest.Sum(each => each.Missed));
        Assert.Equal(unread.Except(trimmed.Order[..2000]), await ResumeAsync(whole, middle));
        Assert.Empty(await ResumeAsync(whole, await EndOfAsync(trimmed)));
    }

    [Fact]
    public async Task A_cursor_with_too_many_gaps_repeats_but_loses_nothing()
    {
        var random = new Random(2);
        var more = _logs[..1200].SelectMany((log, hour) => Enumerable.Range(0, 12)
            .Select(i => (Entry: Write(log, hour), IsHeld: i == 11 || random.Next(2) == 0)))
            .ToList();
        var first = await OpenAsync([.. All, .. more.Where(e => e.IsHeld).Select(e => e.Entry)]);
        var second = await OpenAsync([.. All, .. more.Select(each => each.Entry)]);
        var cursor = await EndOfAsync(first);

        var read = await ResumeAsync(second, cursor);

        Assert.Empty(second.Order.Except(first.Order).Except(read));
        Assert.Empty(read.Intersect(_entries[1200..].SelectMany(log => log)));
        Assert.Equal(1, second.Warnings);
        Assert.Empty(await ResumeAsync(first, cursor));
    }

    [Fact]
    public async Task The_cost_of_a_cursor_does_not_follow_the_number_of_old_logs()
    {
        var (few, many) = (await MeasureAsync(300), await MeasureAsync(Logs));
        _output.WriteLine($"{few} and {many} bytes allocated for each cursor");
        Assert.InRange(many, 0, 1.5 * few);

        async Task<long> MeasureAsync(int logs)
        {
            var replica = await OpenAsync(_entries[..logs].SelectMany(log => log));
            var reader = await replica.ReadAsync(StartAt.Now);
            var active = NewLog(Logs);
            await replica.DeliverAsync(Enumerable.Range(0, 1000).Select(_ => Write(active, Logs)));
            var read = await ReadAsync(reader);
            var before = GC.GetAllocatedBytesForCurrentThread();
            read.ForEach(each => each.Mark.CursorAfter(0));
            return (GC.GetAllocatedBytesForCurrentThread() - before) / read.Count;
        }
    }

    /// <summary>Applications store cursors, so later versions must read this one.</summary>
    [Fact]
    public async Task A_stored_cursor_stays_valid()
    {
        const string stored =
            "A13i11nCZX90AAESARAPyxdBFcQMa0aW2a8CAQEDABrNquGWa-YFLFqQRwIBAQQAIwUZldL3up5P6KmYAg"
            + "EBBAApYjJYOEs-_xKCIAkCAQECACu2xMNVII9vxe2q6QIBAQMAOtQJ7ILebdqvCDe-AgEBAwBYG8UwciqX"
            + "zVAF59wCAQEDAH02pyrv_qyjB5iFmwIBAQIAf3pfSOKRlV2y7lhlAgEBAQCHku4PLv1soEaAcwICAQEDAJ"
            + "bFiQz-i3OA1U0djgIBAQIAqR3aTBKjHtik4lgnAgEBBACp2v3jIb7WpYAN-JQCAQECAMhhykHnUS280rn2"
            + "TwIBAQQA2exMwDBTeRNRagGjAgEBBAD4CsxSa991DoUwq8oCAQEDAAAaAAAAAAAAAlgAAEY1QjY3NDU4Qz"
            + "JCRTQwQjMBgKoG-4sBCQDcnNGLAQmDhWGzHF9C7s9Jb1SrOIPUgEmM1osBF7X5mVaqRzNxIYhDwvAHZIwA"
            + "t3vbiwEXio3_z7LgXefxfSPANm_cBIAka-CLARcouudU2f7JkQXOSqb4TVAbAJJa5YsBF0kNApsGGomu1Y"
            + "SzimzEXsmA_0nqiwEXr3mDSi2wDozLJbvRq4wCHgBtOe-LARdwamLFa5t54QAkCVBh7RUkgNoo9IsBF6xw"
            + "FwYtJXjyh7Bicbje3d6Awpf3iwEQOEd3YW61NbI8_y5wOhklnKZiS1JEw-2ofFxEqQOApkXTiwFeQ9e-zY"
            + "Tjz8w99k3b7F0ZBQAMudaLAfBjVwBre2vlGsu5DQTXnZYAgPltNgAAsHJmLJ8LSPWOP9bt9uzcRQUAOO_l"
            + "iwGkmRnFXXlmk3jfvvK6VLc3BoAQBRQAANbMex_bSdJ2wwhKGQ4mI-ACAJXw1YsBwBbNhUfFpYQHT3KWu2"
            + "yUEgcA_G0TAABn2HbnG-o1eVLXKdNMA4RUAABImRoAAMj9h0FOB7jeQxZ6eKLKEcgEAA8X54sBvvEwhZYj"
            + "xdhmRdJUfzuX2AUAqgjEiwFbx06IPxRXXdllKTQiWDa4B4BweR0AAEoECb6iuYXODnNas-k_bFoGAI8ZIA"
            + "AArAbP2IHR0mOrEw7PNBXmFgSAPAbUiwExEsGDLfiY0w8DqoZbm6wxAIAS0hQAAKsCkEX6vg5yrz91zuXQ"
            + "vd0EAEk7_IsBZfo56z7kJSzKB8g08z9vpgaAs2gSAADbt-dKr4toAhXXZtM_OGkpAoCmHeeLASv7gpveXj"
            + "aEcyL_jqegPcEDgJwR3osBo7dEMSdDWBDblqHi68LheAQAGEHgiwFKtEYeyW_Dw73MHk8Hfxm0AAB6zToA"
            + "ABn1Vwowe8IBvcC1xumFQiMCAEJ90IsBup7mq49sgrov-pkPNL5idQaAQVAfAAAyjCGEi4wBhXZqijRk-q"
            + "h6BYB-odKLAaRT78zDEeWFJdeZvrSFvFQCgPGL0IsB0xFwOukFAl0AgERAOVJYAZ_wNQFm1YZ0";
        var grown = Write(_logs[5], 5);

        var read = await ResumeAsync(await OpenAsync([.. All, grown]), stored);

        Assert.Equal([.. All.Skip(600), grown], read);
    }

    /// <summary>So many old logs arrive after the cursor that its digests do not match.</summary>
    private async Task<(Replica Node, string Cursor)> IssueUnprovableCursorAsync()
    {
        var node = await OpenAsync(All);
        var cursor = await EndOfAsync(node);
        await node.DeliverAsync(Enumerable.Range(Logs, 50).Select(i => Write(NewLog(i), 100)));
        return (node, cursor);
    }

    private static TestLog NewLog(int number) => new(Topic, 1, (ulong)number + 1);

    private static Entry Write(TestLog log, int hour) =>
        log.Add([new Payload(new byte[1])], Epoch + (hour * 3_600_000L));

    private static async Task<Replica> OpenAsync(IEnumerable<Entry> entries)
    {
        var replica = await Replica.OpenAsync(new MemoryStore(), Topic);
        await replica.DeliverAsync(entries);
        return replica;
    }

    private static async Task<string> EndOfAsync(Replica replica) =>
        (await replica.ReadAsync(StartAt.Now)).Cursor;

    private static async Task<List<Entry>> ResumeAsync(Replica replica, string cursor) =>
        (await ReadAsync(await replica.ReadAsync(StartAt.After(cursor)))).ConvertAll(e => e.Entry);

    private static async Task<List<(Entry Entry, ReadMark Mark, long Missed)>> ReadAsync(
        CursorReader reader)
    {
        var read = new List<(Entry, ReadMark, long)>();
        while (await reader.ReadAsync(1024, default) is [_, ..] page)
        {
            foreach (var entry in page)
            {
                await reader.RefreshAsync(entry, default);
                read.Add((entry.Entry, reader.Begin(entry), entry.Missed?.Count ?? 0));
            }
        }

        return read;
    }
}
