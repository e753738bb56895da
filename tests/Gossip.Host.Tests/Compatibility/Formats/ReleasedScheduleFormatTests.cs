using Gossip.Actors.Features.Delayed;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins how a delayed message waits, with and without a delay key.</summary>
public sealed class ReleasedScheduleFormatTests() : ReleasedFormat("schedules")
{
    private static readonly TopicId Source = TopicRef.Public(new("reminders")).Id;

    private protected override Task<RecordedMessage[]> WriteSamplesAsync()
    {
        var dueAt = new DateTimeOffset(2040, 1, 1, 0, 0, 0, TimeSpan.Zero);
        var message = new Payload(
            "pay"u8.ToArray(),
            [new(Payload.MessageIdHeader, "id-1"), new(Payload.SubjectHeader, "invoice")]);
        return Task.FromResult<RecordedMessage[]>(
        [
            Write(message, dueAt, "order/7", index: 2) with { Name = "with a key" },
            Write(message, dueAt, key: null, index: 3) with { Name = "without a key" },
        ]);
    }

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(RecordedMessage recorded)
    {
        Assert.Equal(Source, CompanionTopics.SourceOfSchedules(new(recorded.Topic!)));
        var schedule =
            new Schedule(new(recorded.Key!, recorded.GetData()) { Headers = recorded.Headers });
        var key = schedule.Name == schedule.MessageId ? null : schedule.Name;
        var dueAt = Assert.NotNull(schedule.DueAt);
        return Task.FromResult(Write(schedule.Message, dueAt, key, schedule.Index));
    }

    private static RecordedMessage Write(
        Payload message, DateTimeOffset dueAt, string? key, int index)
    {
        var due = $"{dueAt.ToUnixTimeMilliseconds()}";
        var headers = message.Headers.Add(new(Payload.DueHeader, due));
        if (key is not null)
        {
            headers = headers.Add(new(Payload.DelayKeyHeader, key));
        }

        var write = Schedule.CreateWrite(message with { Headers = headers }, index);
        var stored = write.Message;
        var data = Assert.IsType<ReadOnlyMemory<byte>>(stored.Value);
        return RecordedMessage.Of(data.Span) with
        {
            Topic = CompanionTopics.SchedulesOf(Source).Name.Value,
            Key = write.Key,
            Headers = new(stored.Headers!.OrderBy(header => header.Key, StringComparer.Ordinal)),
        };
    }
}
