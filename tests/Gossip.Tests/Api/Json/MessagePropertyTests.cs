using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using Gossip.Actors;
using NodaTime;
using NodaTime.Serialization.SystemTextJson;

namespace Gossip.Tests.Library.Json;

/// <summary>
/// Nests the values of <see cref="Leaves"/> in the types of <see cref="Wrappers"/>. Each message is
/// refused, or arrives equal. <c>GOSSIP_MESSAGE_SEEDS</c> sets the number of random types.
/// </summary>
[Row("G54")]
public sealed class MessagePropertyTests
{
    private static readonly MethodInfo Add = typeof(MessageTypes)
        .GetMethod(nameof(MessageTypes.Add), [typeof(string)])!;

    private static readonly JsonSerializerOptions WithNodaTime =
        new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower }
            .ConfigureForNodaTime(DateTimeZoneProviders.Tzdb);

    private readonly MessageTypes _plain = new();
    private readonly MessageTypes _configured = new(WithNodaTime);

    [Fact]
    public void Every_kind_of_value_is_refused_or_arrives_equal() =>
        Assert.All(Leaves.All, leaf => Check(Wrappers.Around(leaf, Wrappers.Record), 0));

    [Fact]
    public void Every_way_to_write_a_type_is_refused_or_arrives_equal() =>
        Assert.All(Wrappers.All, wrapper => Check(Wrappers.Around(Leaves.All[0], wrapper), 0));

    [Fact]
    public void Random_types_are_refused_or_arrive_equal()
    {
        var seeds = Environment.GetEnvironmentVariable("GOSSIP_MESSAGE_SEEDS") ?? "20";
        Assert.All(Enumerable.Range(1, int.Parse(seeds, CultureInfo.InvariantCulture)), seed =>
        {
            // Most parts are ordinary, because a single other one usually has the type refused.
            var random = new Random(seed);
            var shape = Pick(Leaves.All, leaf => leaf.Promise);
            for (var depth = random.Next(2, 4); depth > 0; depth--)
            {
                shape = Wrappers.Around(shape, Pick(Wrappers.All, Wrappers.PromiseOf));
            }

            Check(shape, seed);

            T Pick<T>(T[] all, Func<T, Promise> promise) => random.GetItems(
                random.Next(4) == 0 ? all : [.. all.Where(one => promise(one) != Promise.None)],
                1)[0];
        });
    }

    /// <summary>
    /// The twin is created as the sent value was. If the two are equal, their <c>Equals</c> is one
    /// for values.
    /// </summary>
    private static void AssertEqual(object? sent, object? twin, object? read, string path)
    {
        if (sent is null || read is null)
        {
            Assert.True(sent == read, $"{path}: {sent} has arrived as {read}.");
            return;
        }

        var type = sent.GetType();
        Assert.True(!sent.Equals(twin) || sent.Equals(read), $"{path}: {sent} is not {read}.");
        var isOwn = type.Assembly == typeof(Shape).Assembly && !type.Name.StartsWith('<');
        if (sent is IEnumerable items and not string)
        {
            object?[][] lists = [.. new[] { items, twin, read }
                .Select(list => ((IEnumerable)list!).Cast<object?>().ToArray())];
            Assert.True(lists[0].Length == lists[2].Length, $"{path} has another length.");
            foreach (var (index, item) in lists[0].Index())
            {
                AssertEqual(item, lists[1][index], lists[2][index], $"{path}[{index}]");
            }

            if (!isOwn || type.IsArray)
            {
                return;
            }
        }

        Assert.True(type == read.GetType(), $"{path}: a {type} has arrived as {read.GetType()}.");
        if (!isOwn && !type.IsGenericType)
        {
            Assert.True($"{sent}" == $"{read}", $"{path}: {sent} has arrived as {read}.");
            return;
        }

        foreach (var member in type.GetMembers(BindingFlags.Public | BindingFlags.Instance))
        {
            Func<object?, object?>? get = member switch
            {
                FieldInfo field => field.GetValue,
                PropertyInfo { Name: not ("Item" or "Capacity") } property => property.GetValue,
                _ => null,
            };
            if (get is not null)
            {
                AssertEqual(get(sent), get(twin), get(read), $"{path}.{member.Name}");
            }
        }
    }

    private static void Check(MessageTypes types, Shape shape, int seed, bool mustArrive)
    {
        for (var round = seed; round < seed + 3; round++)
        {
            var (sent, twin) = (shape.Create(new(round))!, shape.Create(new(round)));
            var title = $"Seed {seed}, {shape.Type}";
            object read;
            try
            {
                if (!types.Contains(shape.Type))
                {
                    Add.MakeGenericMethod(shape.Type).Invoke(
                        types, BindingFlags.DoNotWrapExceptions, null,
                        [$"m{types.Registered.Count()}"], null);
                }

                read = Arrival.Of(types, sent, shape.Type);
            }
            catch (GossipException e) when (e.Code is "message-invalid" or "message-type-unknown")
            {
                Assert.False(mustArrive, $"{title} is refused: {e.Message}");
                continue;
            }

            AssertEqual(sent, twin, read, $"{title}, $");
        }
    }

    private void Check(Shape shape, int seed)
    {
        Check(_plain, shape, seed, shape.Promise == Promise.Arrives);
        if (shape.Promise == Promise.ArrivesWithConverters || seed % 4 == 1)
        {
            Check(_configured, shape, seed, shape.Promise != Promise.None);
        }
    }
}
