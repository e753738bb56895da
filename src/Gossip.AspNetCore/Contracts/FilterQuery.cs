using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// Reads and writes the filter of a reader: <c>subject=orders.*.placed</c> and
/// <c>header=region=eu</c>, each any number of times.
/// </summary>
internal static class FilterQuery
{
    public const string Subject = "subject";
    public const string Header = "header";

    public static readonly string[] Names = [Subject, Header];

    /// <summary>Returns null if the query has no filter.</summary>
    public static MessageSelector? Read(IQueryCollection query) =>
        Parse([.. query[Subject].OfType<string>()], [.. query[Header].OfType<string>()]);

    /// <param name="subjects">Patterns, of which a message must match one.</param>
    /// <param name="headers">Each as NAME=VALUE.</param>
    /// <exception cref="ApiException">subject-invalid, header-invalid.</exception>
    public static MessageSelector? Parse(string[] subjects, string[] headers)
    {
        foreach (var subject in subjects)
        {
            if (SubjectPattern.RefusalOf(subject, isPattern: true) is { } reason)
            {
                throw ApiException.Invalid("subject-invalid", reason);
            }
        }

        Dictionary<string, string> values = [];
        foreach (var header in headers)
        {
            if (header.Split('=', 2) is not [{ Length: > 0 } name, var value]
                || !values.TryAdd(name, value))
            {
                throw ApiException.Invalid("header-invalid",
                    $"The header filter '{header}' is invalid. Write it as NAME=VALUE, and use "
                    + "each name only once.");
            }
        }

        return subjects.Length == 0 && values.Count == 0
            ? null
            : new() { Subjects = subjects.Length == 0 ? null : subjects, Headers = values };
    }

    /// <summary>Returns a path, which may have a query, with the parameters of a filter.</summary>
    public static string AddTo(string path, MessageSelector? filter)
    {
        var query = QueryString.Create(
            (filter?.Headers?.Select(h => Pair(Header, $"{h.Key}={h.Value}")) ?? [])
            .Concat(filter?.Patterns.Select(pattern => Pair(Subject, pattern)) ?? []));
        return !query.HasValue ? path
            : $"{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}"
                + query.Value![1..];

        static KeyValuePair<string, string?> Pair(string name, string value) => new(name, value);
    }
}
