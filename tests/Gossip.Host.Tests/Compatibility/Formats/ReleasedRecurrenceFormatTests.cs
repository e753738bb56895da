using System.Globalization;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>
/// Pins the record of a recurring message. Its version is included, because it decides between
/// the concurrent writes of two releases.
/// </summary>
[Slow]
public sealed class ReleasedRecurrenceFormatTests() : ReleasedFormat("recurring")
{
    private const long Time = 1_767_225_600_000;

    private protected override async Task<RecordedMessage[]> WriteSamplesAsync()
    {
        var declared = new RecurrenceRecord(
            "nightly", "0 21 * * *", "Asia/Tokyo", Through: Time + 3000, Next: Time + 5000)
        {
            CompleteSince = Time + 1000,
            WrittenAt = Time + 4000,
        };
        var published = declared with { Last = Time + 2000, LastKey = "key", UndeclaredDays = 6 };
        return
        [
            await WriteAsync(declared) with { Name = "declared" },
            await WriteAsync(published) with { Name = "published" },
        ];
    }

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(RecordedMessage recorded)
    {
        var record = RecurrenceRecord.Parse(
            new(recorded.Key!, recorded.GetData()) { Headers = recorded.Headers });
        Assert.NotNull(record);
        return WriteAsync(record);
    }

    private static async Task<RecordedMessage> WriteAsync(RecurrenceRecord record)
    {
        await using var cluster = new Cluster(new(), onDisk: false);
        var node = await cluster.StartAsync("node", null);
        var values = await node.OpenLatestAsync("records");
        await record.WriteAsync(values, record.WrittenAt, default);
        var stored = Assert.Single(await values.ListAsync());
        var headers = new SortedDictionary<string, string>(
            stored.Headers.ToDictionary(), StringComparer.Ordinal)
        {
            ["gossip-version"] = stored.Version.ToString(CultureInfo.InvariantCulture),
        };
        return RecordedMessage.Of(stored.Value.Span) with
        {
            Key = stored.Key,
            Headers = new(headers),
        };
    }
}
