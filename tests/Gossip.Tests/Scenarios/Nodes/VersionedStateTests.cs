using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Actor;
using Gossip.Actors.Features.TopicActors.State;
using StateEncoding = Gossip.Actors.Protocol.Wire.Proto.ActorStateEncoding;

namespace Gossip.Tests.Nodes;

/// <summary>A state is stored by name, and never comes back different without a refusal.</summary>
[Trait("Row", "G1")]
[Row("G20")]
[Slow]
public sealed class VersionedStateTests : IDisposable
{
    private readonly Lazy<ActorSystem> _system = new(() => ActorSystem.Create("state"));
    private object? _restored;

    private enum Size { Small, Large }

    private enum Sizes { Tiny, Large, Small }

    public void Dispose()
    {
        if (_system.IsValueCreated)
        {
            _system.Value.Dispose();
        }
    }

    [Fact]
    public void Members_can_be_added_removed_reordered_and_widened_and_the_class_renamed()
    {
        var saved = Save(new Sales(3, 300));

        Assert.Equal("""{"Orders":3,"Revenue":300}""", Encoding.UTF8.GetString(saved.Bytes.Span));
        Assert.Equal(new Reordered(300, 3), Restore<Reordered>(saved));
        Assert.Equal(new Added(3, 300, "EUR") { Note = null }, Restore<Added>(saved));
        Assert.Equal(new Removed(300), Restore<Removed>(saved));
        Assert.Equal(new Aliased(3, 300), Restore<Aliased>(saved));
        Assert.Equal([Sizes.Small], Restore<Sizes[]>(Save(new List<Size> { Size.Small })));
    }

    [Fact]
    public void A_rename_a_change_of_type_and_a_new_member_without_a_value_are_refused()
    {
        var sales = Save(new Sales(3, 300));
        var nested = Save(new Dictionary<string, List<Sales>> { ["a"] = [new(3, 300)] });

        Assert.Contains(
            "state.Orders was removed and state.Sold was added", Refusal<Renamed>(sales));
        Assert.Contains(
            "state[][].Orders was removed", Refusal<Dictionary<string, List<Renamed>>>(nested));
        Assert.Contains("state.Orders was an integer and is now an enum", Refusal<Retyped>(sales));
        Assert.Contains("Unset.Tags has no default value", Refusal<Unset<List<int>>>(sales)
            .Replace("`1", "", StringComparison.Ordinal));
        Assert.Contains("Tags has no default value", Refusal<Unset<ImmutableArray<int>>>(sales));
        Assert.Contains("was a list and is now a set", Refusal<HashSet<int>>(Save(new int[2])));
        Assert.Contains("JsonException", Refusal<int>(Save(long.MaxValue)));
        Assert.Contains("JsonException", Refusal<Size>(Save(Sizes.Tiny)));
        Assert.Contains("(Tax, Net)", Refusal<Swapped>(Save(new Price((100, 19)))));
        Assert.Contains("had no state", Refusal<Sales>(new NoState().Save(0)));
    }

    [Fact]
    public void A_lower_version_goes_through_the_upgrade_function_and_a_higher_one_is_refused()
    {
        var next = Of<Renamed>(null, 3, (from, old) => new Renamed(
            old.GetProperty("Orders").GetInt32(), from));

        Assert.Null(next.Restore(Save(new Sales(3, 300)) with { Version = 2 }));
        Assert.Equal(new Renamed(3, 2), _restored);
        Assert.Contains("KeyNotFound", next.Restore(Save(new Removed(1))));
        Assert.Contains("has version 4", next.Restore(Save(new Sales(3, 1)) with { Version = 4 }));
        Assert.Contains("no upgrade function", Of<Sales>(null, 2).Restore(Save(new Sales(3, 1))));
    }

    [Fact]
    public void A_state_in_Hyperions_format_is_restored_and_can_be_upgraded()
    {
        // JSON is too long for this limit.
        var saved = Of<Sales>(new Sales(3, 300)).Save(bytesMax: 1);
        var next = Of<Sales>(null, 2, (_, old) => old.Deserialize<Sales>()! with { Orders = 4 });

        Assert.Equal(StateEncoding.Hyperion, saved.Encoding);
        Assert.Equal(new Sales(3, 300), Restore<Sales>(saved));
        Assert.Null(next.Restore(saved));
        Assert.Equal(new Sales(4, 300), _restored);
    }

    [Fact]
    public void Private_members_collections_and_listed_derived_types_are_stored_as_JSON()
    {
        var state = new Ledger(7);
        state.Fill();
        var saved = Save(state);

        var restored = Restore<Ledger>(saved);

        Assert.Null(saved.WhyNotJson);
        Assert.Equal((7, 1, 2), (restored.Opening, restored.Count, restored.Entries));
        Assert.Equal(new Circle(2), restored.Shapes["a"]);
        Assert.Equal([1.50m, 2m], restored.Amounts);
    }

    [Fact]
    public void What_JSON_would_change_is_stored_with_Hyperion()
    {
        List<int> shared = [1];
        var twice = RestoreFromHyperion(new[] { shared, shared }, "referenced elsewhere");
        var derived = RestoreFromHyperion<Base[]>([new Derived(1)], "is a Derived");

        Assert.Same(twice[0], twice[1]);
        Assert.Equal(new Derived(1), derived[0]);
        Assert.Equal([2, 1], RestoreFromHyperion(new Stack<int>([1, 2]), "state[] would change"));
        Assert.Equal(7, RestoreFromHyperion(new BigInteger(7), "would change"));
        Assert.Equal([5], RestoreFromHyperion<object[]>([5], "come back as a JsonElement"));
        Assert.Equal(1, RestoreFromHyperion(new Ignoring { Kept = 1 }, "state.Kept").Kept);
        Assert.Throws<NotSupportedException>(
            () => Save(new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase)));
    }

    private T RestoreFromHyperion<T>(T state, string reason)
        where T : notnull
    {
        var saved = Save(state);
        Assert.Equal(StateEncoding.Hyperion, saved.Encoding);
        Assert.Contains(reason, saved.WhyNotJson);
        return Restore<T>(saved);
    }

    private SavedState Save<T>(T state)
        where T : notnull => Of<T>(state).Save(int.MaxValue);

    private T Restore<T>(SavedState saved)
    {
        Assert.Null(Of<T>(null).Restore(saved));
        return (T)_restored!;
    }

    private string Refusal<T>(SavedState saved)
    {
        var refusal = Of<T>(null).Restore(saved);
        Assert.Null(_restored);
        return Assert.IsType<string>(refusal);
    }

    private VersionedState Of<T>(
        object? state, int version = 1, Func<int, JsonElement, object>? upgrade = null) => new(
        typeof(T),
        () => state!,
        restored => _restored = restored,
        (save, restore) => new(
            _system.Value, GetType().Assembly, new(typeof(T), typeof(Derived)), save, restore))
        {
            Version = version,
            Upgrade = upgrade,
        };

    private sealed record Sales(int Orders, int Revenue);

    private sealed record Reordered(long Revenue, int? Orders);

    private sealed record Added(int Orders, int Revenue, string Currency = "EUR")
    {
        public string? Note { get; init; }

        public string Region { get; init; } = "eu";
    }

    private sealed record Removed(int Revenue);

    private sealed record Renamed(int Sold, int Revenue);

    private sealed record Aliased([property: JsonPropertyName("Orders")] int Sold, int Revenue);

    private sealed record Retyped(Size Orders, int Revenue);

    private sealed record Unset<T>(int Orders, int Revenue, T Tags)
        where T : notnull;

    private sealed record Price((int Net, int Tax) Parts);

    private sealed record Swapped((int Tax, int Net) Parts);

    private record Base;

    private sealed record Derived(int Number) : Base;

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Group), "group")]
    private abstract record Shape;

    private sealed record Circle(double Radius) : Shape;

    private sealed record Group(ImmutableArray<Shape> Parts) : Shape;

    private sealed class Ignoring
    {
        [JsonIgnore]
        public int Kept { get; set; }
    }

    private sealed class Ledger(int opening)
    {
        private readonly Queue<(Guid Id, DateTimeOffset At)> _entries = [];

        public int Opening => opening;

        public int Entries => _entries.Count;

        public int Count { get; private set; }

        public ConcurrentDictionary<string, Shape> Shapes { get; } = [];

        public IReadOnlyList<decimal> Amounts { get; private set; } = [];

        public ImmutableHashSet<string> Names { get; private set; } = [];

        public void Fill()
        {
            (Count, Amounts, Names) = (1, [1.50m, 2m], ["a", "b"]);
            Shapes["a"] = new Circle(2);
            Shapes.TryAdd("b", new Group([Shapes["a"], new Circle(double.NaN)]));
            _entries.Enqueue((Guid.AllBitsSet, DateTimeOffset.UnixEpoch.AddTicks(1)));
            _entries.Enqueue(default);
        }
    }
}
