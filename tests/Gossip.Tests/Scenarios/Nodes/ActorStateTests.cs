using System.Numerics;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.InteropServices;
using Akka.Actor;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Tests.Nodes;

/// <summary>What a topic actor's state may be made of: what it declares, no more.</summary>
[Trait("Row", "G1")]
[Slow]
public sealed class ActorStateTests : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("state");
    private object? _restored;

    private enum Size
    {
        Small,
        Large,
    }

    public void Dispose() => _system.Dispose();

    [Fact]
    public void What_is_declared_comes_back()
    {
        var order = new Order(
            "beer", Size.Large, 3.5m, new(1, 2, 3, new byte[8]), DateTimeOffset.UnixEpoch, null)
        {
            Lines = { ["a"] = [new(1), new(2)] },
            Next = new("wine", Size.Small, 1, Guid.Empty, default, 7),
        };
        var state = Of(() => order, typeof(Order));
        var bytes = state.Save();

        Assert.Null(state.Restore(bytes));
        var restored = Assert.IsType<Order>(_restored);
        Assert.Equal(
            order with { Next = null }, restored with { Next = null, Lines = order.Lines });
        Assert.Equal([new(1), new(2)], restored.Lines["a"]);
        Assert.Equal("wine", restored.Next?.Name);

        // Bytes at once: what the state becomes later does not change them.
        order.Lines.Clear();
        Assert.Null(state.Restore(bytes));
        Assert.Single(((Order)_restored!).Lines);
    }

    [Fact]
    public void What_is_not_declared_is_neither_written_nor_made()
    {
        var box = new Box(new Line(3));
        var refused = Assert.ThrowsAny<Exception>(() => Of(() => box, typeof(Box)).Save());
        Assert.Contains(nameof(Line), refused.ToString(), StringComparison.Ordinal);

        var bytes = Of(() => box, typeof(Box), typeof(Line)).Save();
        Assert.NotNull(Of(() => box, typeof(Box)).Restore(bytes));
        Assert.Null(_restored);
        Assert.NotNull(Of(() => box, typeof(Box)).Restore("no bytes of ours"u8.ToArray()));
    }

    [Fact]
    public void Values_of_NET_come_back()
    {
        var values = new Values(
            new(2026, 12, 18), new(17, 55), [DayOfWeek.Friday], BigInteger.Pow(7, 99),
            [new("http://a/b?c"), new("d/e", UriKind.Relative)], new(1, 2, 3), Complex.One);
        Assert.Null(Of(() => values, typeof(Values)).Restore(
            Of(() => values, typeof(Values)).Save()));
        var restored = Assert.IsType<Values>(_restored);
        Assert.Equal(values.Days, restored.Days);
        Assert.Equal(values.Links, restored.Links);
        Assert.Equal(values, restored with { Days = values.Days, Links = values.Links });

        // In a slot of any type, too, once they are named.
        var box = new Box(new Uri("http://a/"));
        Assert.Null(Of(() => box, typeof(Box)).Restore(
            Of(() => box, typeof(Box), typeof(Uri)).Save()));
        Assert.Equal(box, _restored);
    }

    /// <summary>Release 0.6.0 wrote these bytes on .NET 10.</summary>
    [Fact]
    public void Big_integers_have_the_format_of_the_last_release()
    {
        var released = Convert.FromBase64String("""
            +3cAAABTeXN0ZW0uQ29sbGVjdGlvbnMuR2VuZXJpYy5MaXN0YDFbW1N5c3RlbS5OdW1lcmljcy5CaWdJbnRl
            Z2VyLCBTeXN0ZW0uUnVudGltZS5OdW1lcmljc11dLCBTeXN0ZW0uUHJpdmF0ZS5Db3JlTGliLCVjb3JlJQMG
            AAAAX2l0ZW1zBQAAAF9zaXplCAAAAF92ZXJzaW9uBwAAAPszAAAAU3lzdGVtLk51bWVyaWNzLkJpZ0ludGVn
            ZXIsIFN5c3RlbS5SdW50aW1lLk51bWVyaWNzAgUAAABfYml0cwUAAABfc2lnbgAIAAAAAP4BAAAI+/////4B
            APwSAQAAAAAAAIAI//////4BAPwSAQAAAP////8IAQAAAP4BAPwSCQAAAFcovwivTWQH75AdYhzO+VfRmUGs
            9RW7xH6q0zlFjLrC4eM8AAgBAAAA/gEA/BIJAAAAVii/CK9NZAfvkB1iHM75V9GZQaz1FbvEfqrTOUWMusLh
            4zwACP/////9BwAAAA==
            """);
        var big = BigInteger.Pow(7, 99);
        List<BigInteger> numbers = [0, -5, int.MinValue, uint.MaxValue, big, 1 - big, big];
        var state = Of(() => numbers, numbers.GetType());

        Assert.Null(state.Restore(released));

        Assert.Equal(numbers, _restored);
        Assert.Equal(released, state.Save());
    }

    [Fact]
    public void What_acts_is_not_allowed_even_if_it_is_named()
    {
        var types = new DeclaredTypes(
            typeof(Acting), typeof(GCHandle), typeof(FileStream), typeof(Memory<byte>));
        Assert.True(types.IsAllowed(typeof(Acting).AssemblyQualifiedName!));
        Assert.All(
            [
                typeof(Action), typeof(Callback), typeof(GCHandle), typeof(FileStream),
                typeof(Memory<byte>), typeof(SafeHandle), typeof(Type), typeof(nint),
                typeof(Microsoft.Win32.SafeHandles.SafeFileHandle),
            ],
            type => Assert.False(types.IsAllowed(type.AssemblyQualifiedName!), type.Name));
    }

    [Fact]
    public void A_namespace_that_begins_like_NETs_is_the_users()
    {
        var type = AssemblyBuilder
            .DefineDynamicAssembly(new("Monitor"), AssemblyBuilderAccess.Run)
            .DefineDynamicModule("Monitor")
            .DefineType("SystemMonitor.Load", TypeAttributes.Public)
            .CreateType();
        Assert.True(new DeclaredTypes(type).IsAllowed("SystemMonitor.Load, Monitor"));
    }

    [Fact]
    public void A_comparer_that_would_be_lost_is_refused()
    {
        object[] refused =
        [
            new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase),
            new SortedDictionary<string, int>(StringComparer.Ordinal),
            new Order("", default, 0, default, default, null)
            {
                Lines = new(StringComparer.OrdinalIgnoreCase),
            },
        ];
        Assert.All(refused, state => Assert.Contains(
            "comparer",
            Assert.Throws<NotSupportedException>(
                () => Of(() => state, state.GetType()).Save()).Message,
            StringComparison.Ordinal));

        object[] kept =
        [
            new Dictionary<string, int>(StringComparer.Ordinal) { ["a"] = 1 },
            new SortedDictionary<string, int> { ["a"] = 1 },
        ];
        Assert.All(kept, state =>
        {
            var actor = Of(() => state, state.GetType());
            Assert.Null(actor.Restore(actor.Save(), actor.Shape.Parts));
            Assert.Equal(state, _restored);
        });
    }

    private ActorState Of(Func<object> save, params Type[] types) => new(
        _system, typeof(ActorStateTests).Assembly, new(types[0], types[1..]), save,
        state => _restored = state);

    private sealed record Order(
        string Name, Size Size, decimal Price, Guid Id, DateTimeOffset At, int? Count)
    {
        public Dictionary<string, List<Line>> Lines { get; init; } = [];

        public Order? Next { get; init; }
    }

    private sealed record Line(int Number);

    private sealed record Box(object Content);

    private sealed record Values(
        DateOnly Date, TimeOnly Time, List<DayOfWeek> Days, BigInteger Big, List<Uri> Links,
        Version Version, Complex Complex);

    private delegate void Callback();

    private sealed record Acting(
        Action Action, Callback Callback, Microsoft.Win32.SafeHandles.SafeFileHandle Handle);
}
