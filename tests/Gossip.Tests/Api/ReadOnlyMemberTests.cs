using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>What is written as JSON is read back, or the registration names it.</summary>
[Row("F8")]
[Slow]
public sealed class ReadOnlyMemberTests : IDisposable
{
    private static readonly Money Price = new(19.9m, "EUR");

    private readonly MessageTypes _types = new();
    private readonly LoggedWarnings _log = new();

    public ReadOnlyMemberTests() => _types.WarnThrough(_log);

    public enum Size { Small, Large }

    public interface IShape
    {
        int Corners { get; }
    }

    public void Dispose() => _log.Dispose();

    [Fact]
    public void Setters_that_are_not_public_are_used_also_in_base_classes()
    {
        var sent = new Paid().With(250, "DHL", Size.Large);

        var read = RoundTrip(sent);

        Assert.Equal(
            (250m, "DHL", Size.Large, sent.Id, 500m),
            (read.Amount, read.Carrier, read.Size, read.Id, read.Twice));
    }

    [Fact]
    public void Structs_are_read_at_any_depth()
    {
        var read = RoundTrip(new Basket(
            Price, Price, null, [Price], new() { ["tea"] = [new(3)] }, new Sale(Price)));

        Assert.Equal((Price, Price, null), (read.Total, read.Tip, read.Discount));
        Assert.Equal([Price], read.Parts);
        Assert.Equal(3, read.Weights["tea"][0].Grams);
        Assert.Equal(new Sale(Price), read.Reason);
        Assert.Equal(Price, RoundTrip(Price));
    }

    [Fact]
    public void A_collection_without_a_setter_has_exactly_the_elements_that_were_sent()
    {
        var sent = new Order("1");
        sent.Lines.Add("tea");
        sent.Counts["Tea"] = 2;
        sent.Counts.Remove("initial");

        var read = RoundTrip(sent);

        Assert.Equal(["initial", "tea"], read.Lines);
        Assert.Equal(new("Tea", 2), Assert.Single(read.Counts));
        Assert.Equal(2, read.Counts["TEA"]);
    }

    [Fact]
    public void A_collection_that_objects_share_is_not_changed()
    {
        var read = Read<Order>("""{"Id":"1","Shared":["mine"]}""");

        Assert.Equal(["mine"], read.Shared);
        Assert.Equal(["everyone's"], new Order("2").Shared);
    }

    [Fact]
    public void Private_fields_are_read_through_the_properties_that_expose_them()
    {
        var read = RoundTrip(Aggregate<int>.Of(7));

        IEnumerable<int>[] collections =
        [
            read.Direct, read.Wrapped, read.Copied, read.Lazy, read.Behind, read.Set, read.Fixed,
            read.Map.Values,
        ];
        Assert.All(collections, collection => Assert.Equal([7], collection));
        Assert.Equal((7, 1), (read.Value, read.Count));
    }

    [Fact]
    public void A_private_constructor_is_used_if_no_public_one_fits_the_members()
    {
        Assert.Equal(["a"], RoundTrip(new Shipment("a,")).Stops);
    }

    [Fact]
    public void Computed_and_ignored_members_are_neither_read_nor_reported()
    {
        var read = Read<Computed>(
            """{"Net":2,"Tax":"?","Cached":"?","Later":"?","Label":[],"Alias":9,"Unread":9}""");

        Assert.Equal(
            (2, 4, 3, 5, "#2", 2, 0),
            (read.Net, read.Tax, read.Cached, read.Later, read.Label, read.Alias, read.Unread));
        Assert.Empty(_log.With(""));
    }

    [Fact]
    [Row("G54")]
    public void Members_that_cannot_be_read_back_are_named_at_registration()
    {
        var refusal = Assert.Throws<GossipException>(() => _types.Add<Holder>("holder"));

        Assert.All(
            [
                "Holder.Items uses the type Lossy, which is read back without Shape, Amount, Tags.",
                "Holder.Code uses the type Code", "Holder.Big uses the type BigInteger",
            ],
            part => Assert.Contains(part, refusal.Message, StringComparison.Ordinal));
        Assert.DoesNotContain("Undo", refusal.Message, StringComparison.Ordinal);
        Assert.Null(_types.Find("holder"));
    }

    [Fact]
    public void JSON_that_the_last_release_read_is_still_replayed()
    {
        Assert.Equal(["initial"], Read<Order>("""{"Id":"1","Lines":null}""").Lines);
        Assert.Equal(0, Read<Paid>("""{"Other":1}""").Amount);
        Assert.Empty(_log.With(""));

        var misfit = """{"Id":"1","Lines":"not a list"}"""u8.ToArray();
        for (var i = 0; i < 2; i++)
        {
            Assert.Equal("1", ((Order)_types.Find("Order")!.ReadLeniently!(misfit)!).Id);
        }

        Assert.Contains("$.Lines", Assert.Single(_log.With("")), StringComparison.Ordinal);
        Assert.Throws<JsonException>(() => Read<Order>("""{"Id":1,"Lines":[]}"""));
    }

    [Fact]
    [Row("G54")]
    public void A_subscriber_gets_no_message_whose_private_setter_does_not_fit() =>
        Assert.Throws<JsonException>(() => Read<Paid>("""{"sum":5,"Size":"Huge"}"""));

    /// <summary>Reads a message as subscribers do, and as the replay of an event does.</summary>
    private T RoundTrip<T>(T message)
        where T : notnull
    {
        var payload = _types.Add<T>(NameOf<T>()).Write(message);
        var json = Encoding.UTF8.GetString(payload.Data.Span);
        var read = Read<T>(json);

        Assert.Equal(JsonSerializer.Serialize(message), json);
        Assert.Equal(json, JsonSerializer.Serialize(read));
        Assert.Equal(json, JsonSerializer.Serialize((T)_types.Read(payload)));
        Assert.Empty(_log.With(""));
        return read;
    }

    private T Read<T>(string json)
        where T : notnull =>
        (T)_types.Add<T>(NameOf<T>()).Find(NameOf<T>())!.Read(Encoding.UTF8.GetBytes(json))!;

    private static string NameOf<T>() => typeof(T).Name.Replace('`', '-');

    internal readonly record struct Money
    {
        public Money(decimal amount, string currency) => (Amount, Currency) = (amount, currency);

        public decimal Amount { get; }

        public string Currency { get; }
    }

    private readonly struct Weight(int grams)
    {
        public int Grams => grams;

        public int Milligrams => grams * 1000;
    }

    [JsonDerivedType(typeof(Sale), "sale")]
    private abstract record Reason;

    private sealed record Sale(Money Was) : Reason;

    private sealed record Basket(
        Money Total, Money? Tip, Money? Discount, Money[] Parts,
        Dictionary<string, List<Weight>> Weights, Reason Reason);

    private abstract class Payment
    {
        private static int _last;

        public int Id { get; } = Interlocked.Increment(ref _last);

        [JsonPropertyName("sum")]
        [JsonNumberHandling(
            JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
        public decimal Amount { get; private set; }

        protected void Pay(decimal amount) => Amount = amount;
    }

    private sealed class Paid : Payment
    {
        public string? Carrier { get; internal set; }

        [JsonConverter(typeof(JsonStringEnumConverter))]
        public Size Size { get; private set; }

        public decimal Twice => Amount * 2;

        public Paid With(decimal amount, string carrier, Size size)
        {
            Pay(amount);
            (Carrier, Size) = (carrier, size);
            return this;
        }
    }

    private sealed record Order(string Id)
    {
        private static readonly List<string> Everyones = ["everyone's"];

        public List<string> Lines { get; } = ["initial"];

        public List<string> Shared { get; } = Everyones;

        public Dictionary<string, int> Counts { get; } =
            new(StringComparer.OrdinalIgnoreCase) { ["initial"] = 1 };
    }

    private sealed class Aggregate<T>
        where T : struct
    {
        private readonly List<T> _direct = [];
        private readonly List<T> _items = [];
        private readonly List<T> _copied = [];
        private List<T>? _lazy;
        private T _value;

        private Aggregate()
        {
        }

        public T Value
        {
            get { return _value; }
        }

        public int Count => _direct.Count;

        public IReadOnlyList<T> Direct => _direct;

        public ReadOnlyCollection<T> Wrapped => _items.AsReadOnly();

        public IEnumerable<T> Copied => [.. _copied];

        public List<T> Lazy => _lazy ??= [];

        public IReadOnlyCollection<T> Behind => Hidden;

        public IReadOnlySet<T> Set { get; private set; } = new HashSet<T>();

        public ImmutableArray<T> Fixed { get; private set; } = [];

        public ReadOnlyDictionary<string, T> Map { get; private set; } =
            ReadOnlyDictionary<string, T>.Empty;

        private List<T> Hidden { get; } = [];

        public static Aggregate<T> Of(T value) => new()
        {
            _value = value,
            _direct = { value },
            _items = { value },
            _copied = { value },
            Lazy = { value },
            Hidden = { value },
            Set = new HashSet<T> { value },
            Fixed = [value],
            Map = new(new Dictionary<string, T> { ["a"] = value }),
        };
    }

    private sealed class Shipment
    {
        public Shipment(string route) =>
            Stops = route.Split(',', StringSplitOptions.RemoveEmptyEntries);

        private Shipment() => Stops = [];

        public string[] Stops { get; }
    }

    private sealed class Computed(int net)
    {
        private readonly int _rate = 2;
        private readonly Lazy<int> _later = new(() => 5);
        private readonly int _copy = net;
        private int? _cached;

        public int Net { get; } = net;

        public int Tax => Net * _rate;

        public int Cached => _cached ??= Net + 1;

        public int Later => _later.Value;

        public string Label => $"#{_copy}";

        public int Alias => Net;

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)]
        public int Unread { get; private set; }
    }

    private sealed class Lossy
    {
        private readonly long _cents = 150;
        private readonly List<string> _tags = [];

        public IShape? Shape { get; private set; }

        public decimal Amount => _cents / 100m;

        public IEnumerable<string> Tags => _tags.Append("default");

        public string Name { get; private set; } = "";
    }

    private sealed class Code(string text)
    {
        public int Length { get; } = text.Length;
    }

    private sealed record Holder(List<Lossy> Items, Code Code, Stack<int> Undo, BigInteger Big);
}
