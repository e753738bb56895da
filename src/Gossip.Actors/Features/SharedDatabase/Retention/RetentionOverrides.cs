using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Retention;

/// <summary>Reports the applications that keep what this instance's limits would delete.</summary>
internal sealed class RetentionOverrides(CarriedTopics topics)
{
    /// <summary>A few topics show the cause, and two applications can share thousands.</summary>
    private const int NamesMax = 5;

    private Dictionary<(TopicId Topic, string Application), TimeSpan> _since = [];
    private volatile NodeProblem[] _problems = [];

    /// <summary>Thread-safe.</summary>
    public IEnumerable<NodeProblem> Problems => _problems;

    /// <param name="all">The terms of this instance's topics.</param>
    /// <param name="now">The elapsed time.</param>
    /// <param name="patience">An instance that starts has stored its final terms by then.</param>
    public void Review(Dictionary<TopicId, TopicTerms> all, TimeSpan now, TimeSpan patience)
    {
        var found = all
            .SelectMany(topic => topic.Value.FindOverriding(), (topic, seat) => (topic.Key, seat))
            .ToList();
        _since = found.Select(each => (each.Key, each.seat.Application)).Distinct()
            .ToDictionary(key => key, key => _since.GetValueOrDefault(key, now));
        _problems =
        [
            .. from each in found
               where now - _since[(each.Key, each.seat.Application)] >= patience
               let report = topics.FindReport(each.Key)
               where report is not null
               let name = topics.MakeReadable(report.Name.Value)
               group (Value: name, each.seat.IsRunning) by each.seat.Application into app
               select Describe(
                   app.Key, [.. app.Select(each => each.Value).Distinct()],
                   app.Any(each => each.IsRunning)),
        ];
    }

    private static NodeProblem Describe(string application, string[] names, bool isRunning)
    {
        var listed = names.Order(StringComparer.Ordinal).Take(NamesMax).Select(name => $"'{name}'");
        var others = names.Length > NamesMax ? $" and {names.Length - NamesMax} more" : "";
        var forget = ShellCommand.Format("gossip peers forget-application", [application]);
        return new(
            NodeProblemCodes.RetentionOverridden,
            $"The application '{application}' keeps more of {string.Join(", ", listed)}{others} "
            + "than the limits of this instance allow. Both use the same stored messages, so the "
            + "longer retention applies.",
            "Give both applications the same limits for these topics."
            + (isRunning ? "" : $" That one is not running. If it is retired, run: {forget}"))
        {
            Subject = application,
        };
    }
}
