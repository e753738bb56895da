using System.Collections.ObjectModel;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Actors;
using NodaTime;
using NodaTime.Serialization.SystemTextJson;

namespace Gossip.Tests.Library.Json;

/// <summary>What would not arrive equal is refused, and each remedy makes it arrive.</summary>
[Row("G54")]
public sealed class MessageRefusalTests
{
    private interface IShape;

    [JsonDerivedType(typeof(Circle), "circle")]
    private interface IListedShape;

    [Fact]
    public void An_instant_needs_a_converter()
    {
        AssertRefused<Box<Instant>>("Box<Instant>.Value", "a converter for Instant");

        var options = new JsonSerializerOptions().ConfigureForNodaTime(DateTimeZoneProviders.Tzdb);
        AssertArrives(new Box<Instant>(Instant.FromUtc(2027, 1, 8, 12, 0)), options);
    }

    [Fact]
    public void A_big_integer_needs_a_converter_in_the_options_or_on_its_member()
    {
        AssertRefused<Box<BigInteger>>("Box<BigInteger>.Value", "a converter for BigInteger");

        var number = BigInteger.Pow(10, 40);
        AssertArrives(new Box<BigInteger>(number), new() { Converters = { new BigText() } });
        AssertArrives(new Converted(number));
    }

    [Fact]
    public void A_tuple_needs_the_option_that_includes_fields()
    {
        AssertRefused<Box<(int, string)>>(".Value", "fields Item1, Item2", "IncludeFields");

        AssertArrives(new Box<(int, string)>((1, "tea")), new() { IncludeFields = true });
    }

    [Fact]
    public void A_public_field_must_be_included_or_ignored()
    {
        AssertRefused<Fielded>("Fielded is written without the fields Count.", "[JsonInclude]");

        AssertArrives(new Included { Count = 3 });
    }

    [Fact]
    public void A_field_behind_a_conversion_or_equality_must_be_included()
    {
        AssertRefused<Cents>("Cents is read back without Amount.", "[JsonInclude]");
        AssertRefused<Secretive>("without its private Secret", "[JsonInclude]");

        AssertArrives(new IncludedCents(150, "EUR") { Secret = "kept" });
    }

    [Fact]
    public void A_derived_type_needs_a_name()
    {
        AssertRefused<Box<List<Nameless>>>(
            ".Value uses the type Nameless", "[JsonDerivedType(typeof(NamelessCard), \"name\")]");

        Assert.Equal([new Card("visa")], RoundTrip(new Box<List<Named>>([new Card("visa")])).Value);
    }

    [Fact]
    public void An_interface_must_list_its_types()
    {
        AssertRefused<Box<List<IShape>>>(".Value uses the type IShape", "[JsonDerivedType(");
        AssertRefused<List<IShape>>("IShape, which is abstract");

        Assert.Equal([new Circle(2)], RoundTrip<List<IListedShape>>([new Circle(2)]));
    }

    [Fact]
    public void A_read_only_set_arrives() => Assert.Equal(
        [1, 2], RoundTrip(new Box<IReadOnlySet<int>>(new HashSet<int> { 1, 2 })).Value);

    [Fact]
    public void A_collection_must_be_one_that_is_read_whole()
    {
        AssertRefused<Box<ReadOnlyCollection<int>>>(".Value", "Use a List");
        AssertRefused<Box<Page>>(".Value", "without Total", "a class that contains a collection");
        AssertRefused<Box<Dictionary<Circle, int>>>(".Value", "a list of pairs");

        List<KeyValuePair<Circle, int>> pairs = [new(new(1), 2)];
        Assert.Equal(pairs, RoundTrip(new Box<List<KeyValuePair<Circle, int>>>(pairs)).Value);
    }

    [Fact]
    public void A_constructor_must_fit_the_properties()
    {
        AssertRefused<Box<TwoWays>>(".Value uses the type TwoWays", "[JsonConstructor]");

        AssertArrives(new Box<OneWay>(new("3")));
    }

    [Fact]
    public void A_member_of_any_type_must_be_a_JSON_element()
    {
        AssertRefused<Box<Dictionary<string, object>>>(".Value", "or JsonElement");

        Assert.Equal(5, RoundTrip(new Box<JsonElement>(JsonElement.Parse("5"))).Value.GetInt32());
    }

    [Fact]
    public void A_union_of_objects_needs_a_classifier()
    {
        AssertRefused<Box<Ambiguous>>(".Value", "JsonUnionTypeStructuralClassifier");

        AssertArrives(new Box<Classified>(new Circle(2)));
    }

    [Fact]
    public void Ignored_members_need_not_be_readable()
    {
        Assert.Equal("1", RoundTrip(new Ignoring("1", Stream.Null)).Id);
        Assert.Empty(RoundTrip(new OnlyIgnored()).Events);
    }

    [Fact]
    public void A_value_whose_derived_part_would_be_lost_is_refused_at_every_publish()
    {
        AssertPublishRefused(
            new Box<Plain[]>([new Plain(), new Cash()]),
            "$.Value", "[JsonDerivedType(typeof(Cash), \"name\")] to Plain");
        AssertPublishRefused(
            new Box<Named>(new Unlisted()),
            "[JsonDerivedType(typeof(Unlisted), \"name\")] to Named");
        AssertPublishRefused(new Box<List<int>>(new Page { Total = 2 }), "$.Value", "Page");

        AssertArrives(new Box<Named>(new Card("visa")));
    }

    [Fact]
    public void A_computed_member_may_have_a_derived_type()
    {
        var sent = new Drawing(new(2), new());
        var types = new MessageTypes().Add<Drawing>("drawing");

        AssertArrives(sent);
        Assert.Equal(JsonSerializer.SerializeToUtf8Bytes(sent), types.Write(sent).Data.ToArray());
        AssertPublishRefused(sent with { Paid = new Cash() }, "$.Paid", "Cash");
    }

    private static void AssertPublishRefused<T>(T message, params string[] parts)
        where T : notnull
    {
        var types = new MessageTypes().Add<T>("message");
        for (var i = 0; i < 2; i++)
        {
            AssertRefusal(() => Arrival.Of(types, message, typeof(T)), parts);
        }
    }

    private static void AssertRefused<T>(params string[] parts)
        where T : notnull => AssertRefusal(() => new MessageTypes().Add<T>("message"), parts);

    private static void AssertRefusal(Func<object> call, string[] parts)
    {
        var refusal = Assert.Throws<GossipException>(call);
        Assert.Equal("message-invalid", refusal.Code);
        Assert.All(parts, part => Assert.True(
            refusal.Message.Contains(part, StringComparison.Ordinal), refusal.Message));
    }

    private static void AssertArrives<T>(T message, JsonSerializerOptions? options = null)
        where T : notnull => Assert.Equal(message, RoundTrip(message, options));

    private static T RoundTrip<T>(T message, JsonSerializerOptions? options = null)
        where T : notnull => (T)Arrival.Of(
        (options is null ? new MessageTypes() : new(options)).Add<T>("message"),
        message, typeof(T));

    private sealed record Box<T>(T Value);

    private sealed record Converted([property: JsonConverter(typeof(BigText))] BigInteger Value);

    private sealed class BigText : JsonConverter<BigInteger>
    {
        public override BigInteger Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            BigInteger.Parse(reader.GetString()!, CultureInfo.InvariantCulture);

        public override void Write(
            Utf8JsonWriter writer, BigInteger value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString(CultureInfo.InvariantCulture));
    }

    private sealed record Fielded(string Id)
    {
        public int Count = 1;
    }

    private sealed record Included
    {
        [JsonInclude]
        public int Count;

        [JsonIgnore]
        public int Scratch = 1;
    }

    private sealed class Cents
    {
        private readonly long _cents = 150;

        public decimal Amount => _cents / 100m;
    }

    private sealed record Secretive(string Id)
    {
        internal string? Secret { get; init; }
    }

    private sealed record IncludedCents
    {
        [JsonInclude]
        private readonly long _cents;

        public IncludedCents()
        {
        }

        public IncludedCents(long cents, string currency) => (_cents, Currency) = (cents, currency);

        public decimal Amount => _cents / 100m;

        public string? Currency { get; }

        [JsonInclude]
        internal string? Secret { get; init; }
    }

    [JsonDerivedType(typeof(NamelessCard))]
    private record Nameless;

    private sealed record NamelessCard(string Brand) : Nameless;

    [JsonDerivedType(typeof(Card), "card")]
    private abstract record Named;

    private sealed record Card(string Brand) : Named;

    private sealed record Unlisted : Named;

    private record Plain;

    private sealed record Cash : Plain;

    private sealed record Circle(int Radius) : IShape, IListedShape;

    private sealed record Drawing(Circle Circle, Plain Paid)
    {
        public IShape Shape => Circle;

        public IEnumerable<IShape> Shapes => [Circle];

        public Plain? Refund => Circle.Radius > 1 ? new Cash() : null;
    }

    private sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    private sealed record TwoWays(int Count)
    {
        public TwoWays(string text)
            : this(text.Length)
        {
        }
    }

    [method: JsonConstructor]
    private sealed record OneWay(int Count)
    {
        public OneWay(string text)
            : this(text.Length)
        {
        }
    }

    private union Ambiguous(Card, Circle);

    [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
    private union Classified(Card, Circle);

    private sealed record Ignoring(string Id, [property: JsonIgnore] Stream? Body);

    private sealed class OnlyIgnored
    {
        private readonly List<IShape> _events = [];

        [JsonIgnore]
        public IReadOnlyList<IShape> Events => _events;
    }
}
