using System.Text;
using Gossip.Tests.Releases;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Pins the column in which an outbox row has its headers and its instructions.</summary>
public sealed class ReleasedRowFormatTests() : ReleasedFormat("outbox-rows")
{
    private protected override Task<RecordedMessage[]> WriteSamplesAsync() =>
        Task.FromResult<RecordedMessage[]>(
        [
            WriteSample("publish", RowInstructions.None),
            WriteSample("put latest", new() { LatestKey = "apple" }),
            WriteSample("delete latest", new() { LatestKey = "apple", DeletesKey = true }),
            WriteSample("delay with a key", new() { Replaces = true }),
            WriteSample("cancel delayed", new() { Replaces = true, Cancels = true }),
        ]);

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(
        RecordedMessage recorded) => Task.FromResult(Write(RowContent.Parse(recorded.Text!)));

    private static RecordedMessage WriteSample(string name, RowInstructions instructions)
    {
        var headers = new Dictionary<string, string> { ["to"] = "Zoë" };
        return Write(new(headers, instructions)) with { Name = name };
    }

    private static RecordedMessage Write(RowContent content) =>
        RecordedMessage.Of(Encoding.UTF8.GetBytes(content.ToJson()));
}
