using System.Collections.Immutable;
using Google.Protobuf;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Protocol;

/// <summary>The publish keys in the header of an entry, and what counts as the content.</summary>
[Trait("Row", "G12")]
public sealed class PublishKeyMarksTests : IDisposable
{
    private static readonly TopicId Topic = TopicId.OfPublic(new("news"));
    private static readonly Payload Order = new("tea"u8.ToArray(), [new("a", "1"), new("b", "2")]);

    private readonly P256Signer _signer = P256Signer.Generate();

    public void Dispose() => _signer.Dispose();

    [Theory]
    [InlineData(2)]
    [InlineData(100)]
    public void The_content_hash_sorts_headers_by_name_and_keeps_the_order_of_equal_names(int count)
    {
        var headers = Enumerable.Range(0, count)
            .Select(i => KeyValuePair.Create($"é{(count - i) % 3}", $"{i}")).ToArray();
        var sorted = new Payload(default, [.. headers.OrderBy(h => h.Key, StringComparer.Ordinal)]);
        byte[] hashed = [.. "gossip/publish-content/1"u8, .. PayloadCodec.Encode([sorted])];

        Assert.Equal(
            Hash.OfBytes(hashed),
            PublishKeyMarks.ContentOf([new(default, [new("traceparent", "x"), .. headers])]));
    }

    [Fact]
    public void The_trace_context_and_the_order_of_headers_are_not_content()
    {
        var retry = Order with
        {
            Headers =
                [new("b", "2"), new("traceparent", "x"), new("a", "1"), new("tracestate", "y")],
        };
        Payload[][] others =
        [
            [Order],
            [Order, Order],
            [Order with { Headers = [] }],
            [Order with { Headers = [new("a", "2"), new("b", "1")] }],
            [Order with { Data = "te"u8.ToArray() }, new("a"u8.ToArray())],
        ];

        Assert.Equal(PublishKeyMarks.ContentOf([Order]), PublishKeyMarks.ContentOf([retry]));
        Assert.Distinct(others.Select(payloads => PublishKeyMarks.ContentOf(payloads)));
    }

    [Fact]
    public void Each_key_is_read_back_with_its_payloads_and_a_mark_that_does_not_fit_is_ignored()
    {
        var marks = PublishKeyMarks.Encode(
        [
            new(Topic, default, [Order]),
            new(Topic, default, [Order, Order], new PublishKey("client")) { KeyHash = 11 },
            new(Topic, default, [Order], new PublishKey("actor"))
            {
                KeyHash = 12,
                AllowsAnyContent = true,
            },
            new(Topic, default, [Order], new PublishKey("beyond the entry")),
        ]);
        var list = EntryFormat.EncodePayloads(Enumerable.Repeat(Order, 4));
        var entry = Entry.Sign(
            Largest([]) with { PayloadCount = 4, KeyMarks = ByteString.CopyFrom([.. marks, 7]) },
            list, _signer);

        Assert.Equal(
            [
                ((UInt128)11, 1, 2, PublishKeyMarks.ContentOf([Order, Order])),
                ((UInt128)12, 3, 1, (Hash?)null),
            ],
            PublishKeyMarks.KeysIn(entry)
                .Select(k => (k.KeyHash, k.Publish.First, k.Publish.Count, k.Publish.Content)));
    }

    [Fact]
    public void The_most_marks_fit_beside_the_largest_clock()
    {
        var header = Largest([]);
        var component = new CausalDependency(header.Log, Dot.SeqMax, 1);
        header = Largest([.. Enumerable.Repeat(component, ProtocolLimits.ClockComponentsMax)]) with
        {
            KeyMarks = PublishKeyMarks.Encode([.. Enumerable.Repeat(
                new Signal.Publish(Topic, default, [Order], new PublishKey("k")),
                PublishKeyMarks.PerEntryMax)]),
        };

        Assert.True(EntryFormat.TryDecodeHeader(EntryFormat.Encode(header), out var read));
        Assert.Equal(header with { Clock = [] }, read with { Clock = [] });
    }

    [Fact]
    public void The_secret_is_the_same_when_the_private_key_is_loaded_again()
    {
        using var again = new P256Signer(_signer.CopyKey());

        Assert.Equal(((ISigner)_signer).DeriveSecret(), ((ISigner)again).DeriveSecret());
    }

    private Header Largest(ImmutableArray<CausalDependency> clock) => new()
    {
        Network = new('n', ProtocolLimits.NetworkBytesMax),
        Topic = Topic,
        Log = new(_signer.Self, ulong.MaxValue, new(Dot.SeqMax, new(Topic.Hash))),
        Seq = Dot.SeqMax,
        Prev = new(Topic.Hash),
        Clock = clock,
        Time = ProtocolLimits.TimeMax,
        PayloadCount = ProtocolLimits.PayloadsPerEntryMax,
        PayloadBytes = ProtocolLimits.PayloadListBytesMax,
        PayloadHash = Topic.Hash,
    };
}
