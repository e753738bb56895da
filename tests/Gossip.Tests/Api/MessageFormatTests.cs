using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Serialization;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Messaging.Reading;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Wire;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Library;

/// <summary>JSON from any language is read or refused, and never becomes an empty object.</summary>
[Row("F8")]
public sealed class MessageFormatTests
{
    private const string Tea = """{"Product":"tea","Count":3}""";
    private static readonly TopicName Topic = new("orders");
    private static readonly P256Signer Signer = P256Signer.Generate();

    private readonly MessageTypes _types = new MessageTypes()
        .Add<Order>("order").Add<OrderV2>("order2").Add<Settable>("settable").Add<Shape>("shape")
        .Add<Sparse>("sparse").Add<TwoIds>("ids").Add<Insistent>("insistent").Add<Ping>("ping");

    [Theory]
    [InlineData("application/json; type=order")]
    [InlineData("application/json;type=order")]
    [InlineData("application/json; type=\"order\"")]
    [InlineData("application/json; type=\"or\\der\"")]
    [InlineData("Application/JSON ;\tTYPE=order")]
    [InlineData("application/json; type=order; charset=utf-8")]
    [InlineData("application/json; charset=utf-8;; type=order;")]
    [InlineData("application/json; type=order; note=\"a; type=shape\"")]
    public void Every_spelling_of_the_content_type_is_read(string contentType)
    {
        Assert.Equal(new Order("tea", 3), Read<Order>(Json(Tea, contentType)));
        Assert.Equal(new Order("tea", 3), Read<Order>(Json(Tea, contentType, "Content-Type")));
    }

    [Theory]
    [InlineData("application/json", null)]
    [InlineData("application/json; subtype=order", null)]
    [InlineData("application/json; note=\"; type=order\"", null)]
    [InlineData("application/json; type=Order", "Order")]
    public void A_content_type_without_a_registered_name_is_unknown(string header, string? name)
    {
        var error = Assert.Throws<UnreadableMessageException>(() => Read<Order>(Json(Tea, header)));
        Assert.Equal(("message-type-unknown", name), (error.Code, error.TypeName));
        Assert.Equal(Tea, Encoding.UTF8.GetString(error.RawMessage.Value.Span));
    }

    [Theory]
    [InlineData("""{"product":"tea","count":3}""")]
    [InlineData("""{"COUNT":3,"Later":[{}],"PRODUCT":"tea"}""")]
    [InlineData("\uFEFF" + Tea)]
    public void Names_have_any_case_and_unknown_members_are_ignored(string json) =>
        Assert.Equal(new Order("tea", 3), Read<Order>(Named("order", json)));

    [Theory]
    [InlineData("order", """{"Item":"tea"}""")]
    [InlineData("order", """{"Product":"tea"}""")]
    [InlineData("order", "{}")]
    [InlineData("order", "null")]
    [InlineData("order", "[]")]
    [InlineData("order", "")]
    [InlineData("settable", """{"Item":{"Product":"tea"}}""")]
    [InlineData("insistent", """{"Count":1}""")]
    [InlineData("shape", """{"$type":"triangle"}""")]
    [InlineData("shape", """{"$type":"circle"}""")]
    [InlineData("shape", """{"$type":"dot","Size":1}""")]
    public void Json_that_does_not_fit_is_refused(string name, string json) => Assert.Equal(
        "message-unreadable",
        Assert.Throws<UnreadableMessageException>(() => Read<object>(Named(name, json))).Code);

    [Fact]
    public void A_later_version_can_add_optional_members_and_remove_members()
    {
        Assert.Equal(new OrderV2("tea", 3, null, null), Read<object>(Named("order2", Tea)));
        Assert.Equal(new Dot(), Read<object>(Named("shape", """{"$type":"dot"}""")));
        Assert.Equal(new Ping(), Read<object>(Named("ping", Tea)));
        Assert.Equal("tea", Read<Settable>(Named("settable", """{"x":1,"product":"tea"}"""))!
            .Product);
    }

    [Fact]
    public void The_discriminator_may_come_last() => Assert.Equal(
        new Circle(2), Read<Circle>(Named("shape", """{"radius":2,"$type":"circle"}""")));

    [Fact]
    public void What_the_library_writes_it_also_reads()
    {
        object[] messages = [new Sparse("a", 0), new TwoIds(1, 2), new Circle(2), new Ping()];
        Assert.All(messages, m => Assert.Equal(m, Read<object>(_types.Write(m))));
    }

    [Fact]
    public void A_topic_actor_still_gets_incomplete_json_unless_the_result_would_be_empty()
    {
        List<string> warnings = [];
        var reader = new MessageReader<Order>(_types) { OnIncomplete = e => warnings.Add(e.Code) };
        var entry = Deliver(
            Named("order", """{"Product":"tea"}"""), Named("order", """{"product":"tea"}"""),
            Named("order", """{"Item":"tea"}"""));

        Assert.Equal(
            [new Order("tea", 0), null, null],
            Enumerable.Range(0, 3).Select(i => reader.Read(Topic, entry, i, out _)?.Value));
        Assert.Equal(["message-unreadable"], warnings);

        // Its persisted events are its own, so whatever they lack was added later.
        Assert.Equal(new Order(null!, 0), _types.Read(Named("order", "{}")));
    }

    [Fact]
    public void A_topic_actor_still_gets_what_was_written_before_a_type_gained_a_member()
    {
        var reader = new MessageReader<object>(_types.Add<Order[]>("orders"))
        {
            OnIncomplete = _ => { },
        };
        var entry = Deliver(
            Named("order", "{}"), Named("shape", """{"$type":"circle"}"""),
            Named("orders", """[{"Product":"tea"}]"""));

        Assert.Equal(new Order(null!, 0), reader.Read(Topic, entry, 0, out _)?.Value);
        Assert.Equal(new Circle(0), reader.Read(Topic, entry, 1, out _)?.Value);
        Assert.Equal(
            [new Order("tea", 0)],
            Assert.IsType<Order[]>(reader.Read(Topic, entry, 2, out _)?.Value));
    }

    [Fact]
    public void Strings_and_bytes_need_no_registration()
    {
        var text = _types.Write<object>("grüß");
        Assert.Equal("text/plain; charset=utf-8", Assert.Single(text.Headers).Value);
        Assert.Equal("grüß", Read<string>(text));
        Assert.Equal("grüß", Read<object>(text));
        Assert.Equal(Tea, Read<string>(Named("order", Tea)));

        byte[] bytes = [0xff, 0];
        Assert.Equal(bytes, Read<byte[]>(_types.Write(bytes.AsMemory())));
        Assert.Equal(bytes, Assert.IsType<byte[]>(Read<object>(_types.Write(bytes))));
        Assert.Equal(bytes, Read<ReadOnlyMemory<byte>>(_types.Write(bytes)).ToArray());
        Assert.Throws<UnreadableMessageException>(() => Read<string>(_types.Write(bytes)));
    }

    [Fact]
    public void A_registered_string_is_still_json()
    {
        var payload = _types.Add<string>("note").Write("hi");
        Assert.Equal("\"hi\"", Encoding.UTF8.GetString(payload.Data.Span));
        Assert.Equal("hi", Read<string>(payload));
    }

    [Fact]
    public void Another_registered_type_is_neither_read_nor_an_error() =>
        Assert.Null(Read<Order>(Named("shape", "no JSON")));

    [Fact]
    public void Missed_entries_are_reported_once_with_the_next_selected_message()
    {
        var reader = new MessageReader<Order>(_types);
        var other = Deliver(Named("ping", "{}")) with { Missed = new(7, 8) };
        var orders = Deliver(Named("order", Tea), Named("order", Tea)) with { IsLate = true };

        Assert.Null(reader.Read(Topic, other, 0, out _));
        Assert.Equal(
            [(7L, true), (0L, true)],
            Enumerable.Range(0, 2).Select(i => reader.Read(Topic, orders, i, out _)!)
                .Select(message => (message.MissedEntries, message.IsLate)));
    }

    private static Payload Named(string name, string json) =>
        Json(json, $"application/json; type={name}");

    private static Payload Json(string json, string contentType, string header = "content-type") =>
        new(Encoding.UTF8.GetBytes(json), [new(header, contentType)]);

    private static DeliveredEntry Deliver(params ImmutableArray<Payload> payloads)
    {
        var list = PayloadCodec.Encode(payloads.AsSpan());
        var header = new Header
        {
            Network = "test",
            Topic = TopicId.OfPublic(Topic),
            Log = new(Signer.Self, 1, InvitationId.None),
            Seq = 1,
            Prev = EntryId.None,
            Clock = [],
            Time = long.MaxValue, // An author can sign a time that .NET cannot represent.
            PayloadCount = payloads.Length,
            PayloadBytes = list.Length,
            PayloadHash = Hash.OfBytes(list),
        };
        return new(1, Entry.Sign(header, list, Signer));
    }

    private T? Read<T>(Payload payload)
        where T : notnull
    {
        var message = new MessageReader<T>(_types).Read(Topic, Deliver(payload), 0, out var error);
        return error is not null ? throw error : message is null ? default : message.Value;
    }

    private sealed record Order(string Product, int Count);

    private sealed record OrderV2(
        string Product, int Count, string? Note, int? Discount, string Currency = "EUR");

    private sealed record Sparse(
        string Id,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int N);

    private sealed record TwoIds(
        [property: JsonPropertyName("id")] int Own, [property: JsonPropertyName("ID")] int Other);

    private sealed record Insistent(int Count, string? Note)
    {
        [JsonRequired]
        public string? Note { get; init; } = Note;
    }

    private sealed record Ping;

    private sealed class Settable
    {
        public string? Product { get; set; }
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Dot), "dot")]
    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;

    private sealed record Dot(string? Colour = null) : Shape;
}
