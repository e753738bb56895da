using System.Collections;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Gossip.TestKit.Contracts;

/// <summary>The assertions of the contracts, which must not depend on a test framework.</summary>
[StackTraceHidden]
internal static class Check
{
    /// <summary>A message shows this many items of a sequence, so that it stays readable.</summary>
    private const int ItemsShown = 20;

    public static void True(
        [DoesNotReturnIf(false)] bool value,
        [CallerArgumentExpression(nameof(value))] string of = "") =>
        Equal(true, value, of);

    public static void False(
        bool value, [CallerArgumentExpression(nameof(value))] string of = "") =>
        Equal(false, value, of);

    public static void Null(
        object? value, [CallerArgumentExpression(nameof(value))] string of = "") =>
        Require(value is null, of, "null", value);

    public static void NotNull(
        object? value, [CallerArgumentExpression(nameof(value))] string of = "") =>
        Require(value is not null, of, "a value", value);

    public static void Contains(
        string part, string text, [CallerArgumentExpression(nameof(text))] string of = "") =>
        Require(text.Contains(part, StringComparison.Ordinal), of, $"a text with '{part}'", text);

    /// <summary>Compares two values, or two sequences item by item.</summary>
    public static void Equal<T>(
        T expected, T actual, [CallerArgumentExpression(nameof(actual))] string of = "")
    {
        if (expected is IEnumerable items and not string && actual is IEnumerable others)
        {
            Equal(items.Cast<object>(), others.Cast<object>(), of);
        }
        else if (!EqualityComparer<T>.Default.Equals(expected, actual))
        {
            throw Violation(of, Show(expected), actual);
        }
    }

    public static void Equal<T>(
        IEnumerable<T> expected,
        IEnumerable<T> actual,
        [CallerArgumentExpression(nameof(actual))] string of = "")
    {
        T[] wanted = [.. expected], found = [.. actual];
        var same = wanted.AsSpan().CommonPrefixLength(found);
        if (same < Math.Max(wanted.Length, found.Length))
        {
            throw Violation($"{of} from index {same}", Show(wanted[same..]), found[same..]);
        }
    }

    public static void Empty<T>(
        IEnumerable<T> items, [CallerArgumentExpression(nameof(items))] string of = "") =>
        Require(!items.Any(), of, "no items", items);

    public static T Single<T>(
        IEnumerable<T> items, [CallerArgumentExpression(nameof(items))] string of = "") =>
        items.ToArray() is [var only] ? only : throw Violation(of, "one item", items);

    /// <summary>Requires an exception of this type or of a derived one.</summary>
    public static async Task<T> ThrowsAsync<T>(
        Func<Task> call, [CallerArgumentExpression(nameof(call))] string of = "")
        where T : Exception
    {
        try
        {
            await call();
        }
        catch (T expected)
        {
            return expected;
        }
        catch (Exception other)
        {
            throw Violation(of, typeof(T).Name, other.GetType().Name, other);
        }

        throw Violation(of, typeof(T).Name, "no exception");
    }

    private static void Require(bool holds, string of, string expected, object? actual)
    {
        if (!holds)
        {
            throw Violation(of, expected, actual);
        }
    }

    private static ContractViolationException Violation(
        string of, string expected, object? actual, Exception? inner = null) =>
        new($"Check failed: {of}\nExpected: {expected}\nActual:   {Show(actual)}", inner);

    private static string Show(object? value)
    {
        if (value is string or not IEnumerable)
        {
            return value?.ToString() ?? "null";
        }

        var items = ((IEnumerable)value).Cast<object>().ToArray();
        var more = items.Length > ItemsShown ? $", and {items.Length - ItemsShown} more" : "";
        return $"[{string.Join(", ", items.Take(ItemsShown))}{more}]";
    }
}
