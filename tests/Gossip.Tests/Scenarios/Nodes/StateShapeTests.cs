using System.Collections;
using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Tests.Nodes;

/// <summary>
/// A snapshot is restored only into a state of the same shape. Each nested class is one version of
/// an application; a test replaces the class name in a snapshot to give it to another version.
/// </summary>
[Trait("Row", "G1")]
[Slow]
public sealed class StateShapeTests : IDisposable
{
    private static readonly Dictionary<string, string> NoShape = [];

    private readonly ActorSystem _system = ActorSystem.Create("shape");
    private object? _restored;

    public void Dispose() => _system.Dispose();

    [Theory]
    [InlineData(typeof(V2.Totals), "Totals was (Orders")]
    [InlineData(typeof(V3.Totals), "Totals was (Orders")]
    [InlineData(typeof(V4.Totals), "Totals was (Orders")]
    [InlineData(typeof(V5.Totals), "Int32")]
    [InlineData(typeof(V6.Totals), "Level")]
    public void A_renamed_removed_added_or_retyped_member_is_refused_at_any_depth(
        Type changed, string reason)
    {
        foreach (var state in StatesWith(new V1.Totals(300, 3)))
        {
            var saved = Of(state.GetType(), state);
            var next = Of(Replace(state.GetType(), changed));
            var bytes = As(changed, saved.Save());

            Assert.Contains(
                "the shape of its state has changed",
                next.Restore(bytes, As(changed, saved.Shape.Parts)));
            Assert.Contains(reason, next.Restore(bytes, NoShape));
            Assert.Null(_restored);
        }
    }

    [Fact]
    public void An_unchanged_state_is_restored_with_and_without_a_saved_shape()
    {
        foreach (var state in StatesWith(new V1.Totals(300, 3)))
        {
            var saved = Of(state.GetType(), state);
            var next = Of(Replace(state.GetType(), typeof(V7.Totals)));
            var bytes = As(typeof(V7.Totals), saved.Save());
            foreach (var shape in new[] { As(typeof(V7.Totals), saved.Shape.Parts), NoShape })
            {
                _restored = null;
                Assert.Null(next.Restore(bytes, shape));
                Assert.Equal(bytes, Of(_restored!.GetType(), _restored).Save());
            }
        }
    }

    [Theory]
    [InlineData(typeof(V2.Order), "Status.Open was 0 and is now 1")]
    [InlineData(typeof(V3.Order), "Status.Paid was 1 and is now absent")]
    [InlineData(typeof(V4.Order), "(Tax, Net)")]
    [InlineData(typeof(V5.Order), null)]
    public void Enum_members_and_tuple_names_count_but_a_new_enum_member_does_not(
        Type changed, string? reason)
    {
        var saved = Of(typeof(V1.Order), new V1.Order(V1.Status.Paid, (100, 19)));

        var refusal = Of(changed)
            .Restore(As(changed, saved.Save()), As(changed, saved.Shape.Parts));

        Assert.Equal(reason is null, _restored is not null);
        Assert.Contains(reason ?? "restored", refusal ?? "restored");
    }

    [Fact]
    public void The_fields_of_a_collection_do_not_count_but_its_elements_do()
    {
        var saved = Of(typeof(V1.Bag<int>), new V1.Bag<int>([3, 300]));
        var next = typeof(V2.Bag<int>);
        foreach (var shape in new[] { As(next, saved.Shape.Parts), NoShape })
        {
            _restored = null;
            Assert.Null(Of(next).Restore(As(next, saved.Save()), shape));
            Assert.Equal([3, 300], Assert.IsType<V2.Bag<int>>(_restored));
        }

        saved = Of(typeof(V1.Amounts), new V1.Amounts { 3 });
        next = typeof(V2.Amounts);
        Assert.Contains(
            "was a collection of System.Int32",
            Of(next).Restore(As(next, saved.Save()), As(next, saved.Shape.Parts)));
    }

    private static object[] StatesWith(V1.Totals totals) =>
    [
        totals,
        new Box<V1.Totals[]>([totals]),
        new Dictionary<string, ImmutableList<Box<V1.Totals>>> { ["a"] = [new(totals)] },
    ];

    private static Type Replace(Type type, Type totals) =>
        type == typeof(V1.Totals) ? totals
        : type.IsArray ? Replace(type.GetElementType()!, totals).MakeArrayType()
        : type.IsGenericType ? type.GetGenericTypeDefinition()
            .MakeGenericType([.. type.GenericTypeArguments.Select(t => Replace(t, totals))])
        : type;

    private static string As(Type version, string text) =>
        text.Replace("+V1+", $"+{version.DeclaringType!.Name}+", StringComparison.Ordinal);

    private static byte[] As(Type version, byte[] bytes) =>
        Encoding.Latin1.GetBytes(As(version, Encoding.Latin1.GetString(bytes)));

    private static Dictionary<string, string> As(
        Type version, IReadOnlyDictionary<string, string> shape) =>
        shape.ToDictionary(part => As(version, part.Key), part => As(version, part.Value));

    private ActorState Of(Type type, object? state = null) => new(
        _system, typeof(StateShapeTests).Assembly, new(type), () => state!,
        restored => _restored = restored);

    private sealed record Box<T>(T Content);

    private static class V1
    {
        public enum Status { Open, Paid }

        public sealed record Totals(int Orders, int Refunds);

        public sealed record Order(Status Status, (int Net, int Tax) Price);

        public sealed class Amounts : List<int>;

        public sealed class Bag<T>(IEnumerable<T> items) : IReadOnlyCollection<T>
        {
            private readonly List<T> _items = [.. items];

            public int Count => _items.Count;

            public IEnumerator<T> GetEnumerator() => _items.GetEnumerator();

            IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
        }
    }

    private static class V2
    {
        public enum Status { Paid, Open }

        public sealed record Totals(int Sales, int Refunds);

        public sealed record Order(Status Status, (int Net, int Tax) Price);

        public sealed class Amounts : List<Status>;

        public sealed class Bag<T>(IEnumerable<T> items) : IReadOnlyCollection<T>
        {
            private readonly Queue<T> _queue = new(items);

            public int Count => _queue.Count;

            public IEnumerator<T> GetEnumerator() => _queue.GetEnumerator();

            IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
        }
    }

    private static class V3
    {
        public enum Status { Open, Cancelled }

        public sealed record Totals(int Refunds);

        public sealed record Order(Status Status, (int Net, int Tax) Price);
    }

    private static class V4
    {
        public enum Status { Open, Paid }

        public sealed record Totals(int Cancelled, int Orders, int Refunds);

        public sealed record Order(Status Status, (int Tax, int Net) Price);
    }

    private static class V5
    {
        public enum Status { Open, Paid, Shipped }

        public sealed record Totals(long Orders, int Refunds);

        public sealed record Order(Status Status, (int Net, int Tax) Price);
    }

    private static class V6
    {
        public enum Level { Low }

        public sealed record Totals(Level Orders, int Refunds);
    }

    private static class V7
    {
        public sealed record Totals(int Refunds, int Orders);
    }
}
