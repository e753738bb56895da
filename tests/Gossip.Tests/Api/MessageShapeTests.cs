using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>Classes whose members share, hide or reorder their data arrive unchanged.</summary>
[Row("F8")]
public sealed class MessageShapeTests : IDisposable
{
    private readonly MessageTypes _types = new();
    private readonly LoggedWarnings _log = new();

    public MessageShapeTests() => _types.WarnThrough(_log);

    public void Dispose() => _log.Dispose();

    [Fact]
    public void Stacks_keep_their_order() => ReadUnchanged<Stacks>(
        """{"Plain":[3,2,1],"Shared":[2,1],"Fixed":[2,1],"Face":[2,1],"Own":[2,1],"View":[2,1]}""");

    [Fact]
    public void A_view_without_duplicates_does_not_replace_the_list_behind_it() =>
        ReadUnchanged<Scans>("""{"Kinds":["a"],"All":["a","a"],"Distinct":["a"]}""");

    [Fact]
    public void A_dictionary_is_read_although_a_settable_member_is_stored_in_it() =>
        ReadUnchanged<Bag>("""{"Title":"tea","Values":{"title":"tea","color":"green"}}""");

    [Fact]
    public void A_setter_gets_its_own_type_of_collection() =>
        ReadUnchanged<Labels>("""{"Names":["a"]}""");

    [Fact]
    public void Extension_data_needs_no_setter() =>
        ReadUnchanged<Extended>("""{"Id":1,"other":2}""");

    [Fact]
    public void A_getter_can_take_its_value_from_another_member() =>
        ReadUnchanged<Indirect<string>>(
            """{"Name":"tea","Lines":["a"],"Notes":["b"],"Greeting":"Hi tea"}""");

    [Fact]
    public void Immutable_collections_keep_their_comparers()
    {
        var read = ReadUnchanged<Frozen>("""{"Counts":{"Tea":1},"Names":["B","a"]}""");

        Assert.Equal(1, read.Counts["TEA"]);
    }

    [Fact]
    public void A_constant_keeps_its_instance_if_the_same_value_was_sent()
    {
        var same = ReadUnchanged<Constants>("""{"Kind":{"Name":"placed"}}""");
        var other = ReadUnchanged<Constants>("""{"Kind":{"Name":"paid"}}""");

        Assert.Same(Kind.Placed, same.Kind);
        Assert.Equal(("paid", "placed"), (other.Kind.Name, Kind.Placed.Name));
    }

    [Fact]
    public void Null_leaves_a_collection_empty_unless_it_is_declared_nullable()
    {
        var read = Read<Unannotated>("""{"Lines":null,"Name":null,"Optional":null}""");

        Assert.Equal((0, null, null), (read.Lines?.Count, read.Name, read.Optional));
    }

    [Fact]
    public void A_member_that_does_not_fit_does_not_empty_the_others_in_a_replay()
    {
        var read = Replay<Invoice>("""
            {"To":{"City":7},"Amount":"250","Day":"Monday","Copy":{"Amount":[],"Day":2}}
            """);

        Assert.Equal((null, 250m, DayOfWeek.Monday), (read.To, read.Amount, read.Day));
        Assert.Equal((0m, DayOfWeek.Tuesday), (read.Copy!.Amount, read.Copy.Day));
        Assert.Contains("City", Assert.Single(_log.With("")), StringComparison.Ordinal);
    }

    [Fact]
    public void Invalid_JSON_is_reported_as_such_although_a_private_setter_fails_first() =>
        Assert.Throws<JsonException>(() => Replay<Guarded>("""{"Count":-1,"Id":"text"}"""));

    [Fact]
    public void Data_that_a_getter_only_summarizes_is_named_at_registration()
    {
        var refusal = Assert.Throws<GossipException>(() => _types.Add<Summary>("summary"));

        Assert.Contains(
            "Summary is read back without Tags, Text, Total.", refusal.Message,
            StringComparison.Ordinal);
    }

    private T Replay<T>(string json)
        where T : notnull => (T)_types.Add<T>("message").Find("message")!
        .ReadLeniently!(Encoding.UTF8.GetBytes(json))!;

    private T ReadUnchanged<T>(string json)
        where T : notnull
    {
        var read = Read<T>(json);

        Assert.Equal(json, JsonSerializer.Serialize(read));
        Assert.Empty(_log.With(""));
        return read;
    }

    private T Read<T>(string json)
        where T : notnull =>
        (T)_types.Add<T>("message").Find("message")!.Read(Encoding.UTF8.GetBytes(json))!;

    private sealed record Stacks(
        Stack<int> Plain, ConcurrentStack<int> Shared, ImmutableStack<int> Fixed,
        IImmutableStack<int> Face)
    {
        private readonly Stack<int> _hidden = new();

        public Stack<int> Own { get; } = new();

        public IEnumerable<int> View => _hidden;
    }

    private sealed class Scans
    {
        private readonly List<string> _codes = [];

        public IReadOnlySet<string> Kinds => _codes.ToHashSet();

        public IReadOnlyList<string> All => _codes.AsReadOnly();

        public HashSet<string> Distinct => _codes.ToHashSet();
    }

    private sealed class Bag
    {
        private readonly Dictionary<string, string> _values = [];

        public string Title
        {
            get => _values["title"];
            set => _values["title"] = value;
        }

        public IReadOnlyDictionary<string, string> Values => _values;
    }

    private sealed class Labels
    {
        private HashSet<string> _names = [];

        public string[] Names
        {
            get => _names.ToArray();
            private set => _names = [.. value];
        }
    }

    private sealed class Extended
    {
        public int Id { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JsonElement> Others { get; } = [];
    }

    private class Named
    {
        public virtual string Name { get; protected set; } = "";
    }

    private sealed class Indirect<T> : Named
    {
        private readonly List<T> _lines = [];

        public override string Name => base.Name;

        public IReadOnlyList<T> Lines => CopyLines();

        public IReadOnlyList<T> Notes => Editable;

        public string Greeting => $"Hi {Name}";

        [JsonIgnore]
        public List<T> Editable { get; } = [];

        private List<T> CopyLines() => _lines.ToList();
    }

    private sealed class Frozen
    {
        public ImmutableDictionary<string, int> Counts { get; private set; } =
            ImmutableDictionary.Create<string, int>(StringComparer.OrdinalIgnoreCase);

        public ImmutableSortedSet<string> Names { get; private set; } =
            ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
    }

    private sealed class Kind(string name)
    {
        public static Kind Placed { get; } = new("placed");

        public string Name { get; } = name;
    }

    private sealed class Constants
    {
        public Kind Kind { get; } = Kind.Placed;
    }

    private sealed class Unannotated
    {
#nullable disable
        public List<string> Lines { get; } = [];

        public string Name { get; private set; } = "";
#nullable restore

        public List<string>? Optional { get; private set; } = [];
    }

    private sealed record Address(string Street, string City);

    [JsonNumberHandling(JsonNumberHandling.AllowReadingFromString)]
    private sealed class Invoice
    {
        public Address? To { get; private set; }

        public decimal Amount { get; private set; }

        [JsonConverter(typeof(JsonStringEnumConverter))]
        public DayOfWeek Day { get; private set; }

        public Invoice? Copy { get; private set; }
    }

    private sealed class Guarded
    {
        public int Count
        {
            get;
            private set => field = value >= 0 ? value : throw new InvalidOperationException();
        }

        public int Id { get; set; }
    }

    private sealed class Summary(string id)
    {
        private readonly HashSet<string> _tags = [];
        private readonly StringBuilder _text = new();
        private readonly List<int> _amounts = [];

        public string Id => id;

        public IEnumerable<string> Tags => _tags.Order();

        public string Text => _text.ToString();

        public int Total => Sum();

        public int Depth => DepthOf(3);

        private int Sum() => _amounts.Sum();

        private int DepthOf(int level) => level == 0 ? Id.Length : DepthOf(level - 1);
    }
}
