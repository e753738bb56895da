namespace Gossip.Actors.Node.Frame.Problems;

/// <summary>
/// Turns problems into text for people. One cause can affect thousands of topics, so the text is
/// shorter than the list.
/// </summary>
internal static class ProblemText
{
    /// <summary>More lines for one code would hide the other codes.</summary>
    private const int LinesMax = 10;

    /// <summary>More topics would make a line unreadable, so the others are counted.</summary>
    private const int TopicsNamedMax = 10;

    /// <summary>The log has the whole exception.</summary>
    private const int ReasonCharsMax = 1000;

    /// <summary>Returns the lines that the health check, /readyz and the command show.</summary>
    public static IEnumerable<string> Describe(IEnumerable<NodeProblem> problems) =>
        Summarize(problems).Select(line => $"{line.Text} [{line.First.Code}]");

    /// <summary>
    /// Returns a limited number of lines for each code, each with the first problem that it stands
    /// for. Problems that differ only in their topic share a line.
    /// </summary>
    /// <param name="problems">The problems.</param>
    /// <param name="counted">Ends the line with the total: "In total, 12 problems …".</param>
    public static IEnumerable<(NodeProblem First, string Text)> Summarize(
        IEnumerable<NodeProblem> problems, string counted = "have this code")
    {
        foreach (var ofCode in problems.GroupBy(problem => problem.Code))
        {
            var lines = ofCode.GroupBy(TextWithoutTopic).ToList();
            foreach (var alike in lines.Take(LinesMax))
            {
                yield return (alike.First(), Merge([.. alike]));
            }

            if (lines.Count > LinesMax)
            {
                yield return (
                    ofCode.First() with { Error = null },
                    $"In total, {ofCode.Count()} problems {counted}.");
            }
        }
    }

    /// <summary>Returns a phrase such as <c>topics 'a', 'b' and 3 more</c>.</summary>
    public static string ListTopics(IEnumerable<string> topics)
    {
        string[] names = [.. topics.Select(name => $"'{name}'").Order(StringComparer.Ordinal)];
        var rest =
            names.Length > TopicsNamedMax ? $" and {names.Length - TopicsNamedMax} more" : "";
        return names.Length == 1
            ? $"topic {names[0]}"
            : $"topics {string.Join(", ", names.Take(TopicsNamedMax))}{rest}";
    }

    /// <summary>Returns the message of an exception as a sentence, without a message's content.
    /// </summary>
    public static string ReasonOf(Exception error)
    {
        var reason = ((error as UnreadableMessageException)?.ReasonForLog ?? error.Message).Trim();
        if (reason.Length <= ReasonCharsMax)
        {
            return reason.EndsWith('.') ? reason : $"{reason}.";
        }

        var splitsPair = char.IsLowSurrogate(reason[ReasonCharsMax]);
        return $"{reason[..(splitsPair ? ReasonCharsMax - 1 : ReasonCharsMax)]}…";
    }

    private static string TextWithoutTopic(NodeProblem problem) =>
        $"{problem}".Replace($"'{problem.Topic}'", "", StringComparison.Ordinal);

    private static string Merge(NodeProblem[] alike)
    {
        var first = alike[0];
        string[] others =
            [.. alike.Select(problem => problem.Topic).Except([first.Topic]).OfType<string>()];
        var message = others.Length == 0
            ? first.Message
            : $"{first.Message} This also applies to {ListTopics(others)}.";
        return $"{first with { Message = message }}";
    }
}
