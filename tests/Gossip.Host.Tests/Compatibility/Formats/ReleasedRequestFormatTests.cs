using Gossip.Actors;
using Gossip.Actors.Features.Requests;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins the messages between callers and responders.</summary>
public sealed class ReleasedRequestFormatTests() : ReleasedFormat("requests")
{
    private static readonly TopicId Source = TopicRef.Public(new("prices")).Id;

    private protected override Task<RecordedMessage[]> WriteSamplesAsync() =>
        Task.FromResult<RecordedMessage[]>(
        [
            .. Enum.GetValues<EnvelopeKind>().Select(WriteSample),
            WriteObstacle(EnvelopeKind.Pass, Obstacle.Standby, "while on standby"),
            WriteObstacle(EnvelopeKind.Pass, Obstacle.Overdue, "with overdue handlers"),
            WriteObstacle(EnvelopeKind.Notice, Obstacle.Nested, "of nested requests"),
            WriteObstacle(EnvelopeKind.Notice, Obstacle.Loss, "of a loss"),
        ]);

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(RecordedMessage recorded)
    {
        Assert.Equal(Source, CompanionTopics.SourceOfRequests(new(recorded.Topic!)));
        var message = new Payload(recorded.GetData(), [.. recorded.Headers]);
        var envelope = Assert.NotNull(Envelope.Of(message));
        var read = Envelope.ContentOf(message);
        var content = Obstacle.Of(read) is { } obstacle
            ? Obstacle.Write(obstacle, envelope.Kind == EnvelopeKind.Pass
                ? RewriteContent(envelope.Kind, read)
                : null)
            : RewriteContent(envelope.Kind, read);
        return Task.FromResult(Write(envelope, content));
    }

    private static RecordedMessage WriteSample(EnvelopeKind kind) =>
        Write(CreateEnvelope(kind), CreateContent(kind)) with { Name = $"{kind}" };

    private static RecordedMessage WriteObstacle(EnvelopeKind kind, string obstacle, string name)
    {
        var content = Obstacle.Write(obstacle, CreateContent(kind));
        return Write(CreateEnvelope(kind), content) with { Name = $"{kind} {name}" };
    }

    private static Envelope CreateEnvelope(EnvelopeKind kind)
    {
        var clocks = new ClockReading(TimeSpan.FromSeconds(90), 2_208_988_800_000);
        return new(kind, From: 0xfedcba9876543210, To: 0xabc, Call: 17, clocks);
    }

    private static Payload? CreateContent(EnvelopeKind kind) => kind switch
    {
        EnvelopeKind.Probe or EnvelopeKind.Offer => new RequestKind("Quote", "fruit").ToProbe(),
        EnvelopeKind.Pass => new RequestKind(null, null).ToProbe(),
        EnvelopeKind.Request =>
            new("apple"u8.ToArray(), [new(Payload.SubjectHeader, "fruit"), new("to", "Zoë")]),
        EnvelopeKind.Reply => new("3.50"u8.ToArray()),
        EnvelopeKind.Error => RequestAnswer.Error("sold-out", "Zoë has the last one.").Content,
        EnvelopeKind.Failure =>
            RequestAnswer.Failure(GossipErrorCodes.ResponderBusy, "The queue is full.").Content,
        _ => null,
    };

    private static Payload RewriteContent(EnvelopeKind kind, Payload content)
    {
        switch (kind)
        {
            case EnvelopeKind.Probe or EnvelopeKind.Offer or EnvelopeKind.Pass:
                return RequestKind.OfProbe(content).ToProbe();
            case EnvelopeKind.Error or EnvelopeKind.Failure:
                var error = RequestErrors.Read(kind, content);
                Assert.Equal(kind == EnvelopeKind.Error, error is ResponderException);
                return RequestErrors.Write(error.Code, error.Message);
            default:
                return content;
        }
    }

    private static RecordedMessage Write(Envelope envelope, Payload? content)
    {
        var message = envelope.Wrap(content);
        return RecordedMessage.Of(message.Data.Span) with
        {
            Topic = CompanionTopics.RequestsOf(Source).Name.Value,
            Headers = new(message.Headers),
        };
    }
}
