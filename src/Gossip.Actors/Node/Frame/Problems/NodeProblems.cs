using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Problems;

/// <summary>
/// The one list of a node's problems. Every read asks all sources, so a problem disappears as soon
/// as its cause does. A read that finds a change logs it. Thread-safe.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="isNodeStopping">Whether the node has begun to stop.</param>
/// <param name="makeReadable">Rewrites a line for the log.</param>
internal sealed class NodeProblems(
    NodeContext node, Func<bool> isNodeStopping, Func<string, string> makeReadable)
{
    /// <summary>How often the list is read for the log, if nobody else reads it.</summary>
    public static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly ProblemLog _log = new(node.Logger, node.Outage, isNodeStopping, makeReadable);
    private ImmutableArray<Source> _sources = [];

    /// <summary>Adds a function that returns its current problems quickly, from memory.</summary>
    public IProblemRegistration AddSource(
        Func<IEnumerable<NodeProblem>> findProblems, bool hasOwnHealthCheck = false) =>
        Add(new(this, findProblems, hasOwnHealthCheck));

    /// <summary>
    /// Adds a source of notices: states that an operator should see, but that can be intended. They
    /// are not logged, and do not degrade the node.
    /// </summary>
    public void AddNotices(Func<IEnumerable<NodeProblem>> findNotices) =>
        Add(new(this, findNotices, hasOwnHealthCheck: false) { HasNotices = true });

    /// <summary>Returns the current problems, ordered by code, topic and subject.</summary>
    public ImmutableArray<NodeProblem> Read() => Read(static source => !source.HasNotices);

    public ImmutableArray<NodeProblem> ReadNotices() => Read(static source => source.HasNotices);

    private Source Add(Source source)
    {
        lock (_gate)
        {
            _sources = _sources.Add(source);
        }

        return source;
    }

    private ImmutableArray<NodeProblem> Read(Func<Source, bool> selects)
    {
        Refresh(selects);
        lock (_gate)
        {
            return
            [
                .. _sources.Where(selects).SelectMany(source => source.Current.Values)
                    .OrderBy(problem => problem.Code, StringComparer.Ordinal)
                    .ThenBy(problem => problem.Topic, StringComparer.Ordinal)
                    .ThenBy(problem => problem.Subject, StringComparer.Ordinal),
            ];
        }
    }

    private void Refresh(Func<Source, bool> selects)
    {
        // A source that reads the node's status gets the last list.
        if (_gate.IsHeldByCurrentThread)
        {
            return;
        }

        lock (_gate)
        {
            foreach (var source in _sources.Where(selects))
            {
                Replace(source, source.FindProblems());
            }
        }
    }

    private void Remove(Source source)
    {
        lock (_gate)
        {
            var last = source.Current.Values;
            (_sources, source.Current) = (_sources.Remove(source), []);
            _log.ReportRemoved(last);
        }
    }

    private void Replace(Source source, List<NodeProblem> found)
    {
        var before = source.Current;
        if (found.Count == 0 && before.Count == 0)
        {
            return;
        }

        var now = node.Time.GetUtcNow();
        var current = new Dictionary<Key, NodeProblem>();
        var started = new List<NodeProblem>();
        foreach (var problem in found.DistinctBy(Key.Of))
        {
            var known = before.GetValueOrDefault(Key.Of(problem));
            current[Key.Of(problem)] = problem with { Since = known?.Since ?? now, Error = null };
            if (known is null || (known.IsOutage && !problem.IsOutage))
            {
                started.Add(problem);
            }
        }

        source.Current = current;
        if (source.HasNotices)
        {
            return;
        }

        _log.ReportEnded(before.Values.Where(problem => !current.ContainsKey(Key.Of(problem))));
        _log.ReportStarted(started);
    }

    private readonly record struct Key(string Code, string? Topic, string? Subject)
    {
        public static Key Of(NodeProblem problem) =>
            new(problem.Code, problem.Topic, problem.Subject);
    }

    private sealed class Source(
        NodeProblems list, Func<IEnumerable<NodeProblem>> findProblems, bool hasOwnHealthCheck)
        : IProblemRegistration
    {
        public Dictionary<Key, NodeProblem> Current { get; set; } = [];

        public bool HasNotices { get; init; }

        public void Refresh() => list.Refresh(source => source == this);

        public void Dispose() => list.Remove(this);

        /// <summary>A source that fails keeps its last problems, since they may still exist.
        /// </summary>
        public List<NodeProblem> FindProblems()
        {
            try
            {
                return [.. findProblems().Select(Normalize)];
            }
#pragma warning disable CA1031 // Not swallowed: it becomes a problem.
            catch (Exception e)
#pragma warning restore CA1031
            {
                return [DescribeFailure(e), .. Current.Values];
            }
        }

        private NodeProblem DescribeFailure(Exception error) => new(
            NodeProblemCodes.SourceFailed,
            $"The node cannot check for some kinds of problem. {ProblemText.ReasonOf(error)}",
            "Look for the exception in the log, and fix or report the code that threw it.")
        {
            Subject = OuterTypeOf(findProblems.Method.DeclaringType)?.Name,
            Error = error,
        };

        /// <summary>The compiler puts a lambda into a nested class.</summary>
        private static Type? OuterTypeOf(Type? type) =>
            type?.DeclaringType is { } outer ? OuterTypeOf(outer) : type;

        /// <summary>The log and <c>gossip status</c> show a problem on one line.</summary>
        private NodeProblem Normalize(NodeProblem problem)
        {
            ArgumentException.ThrowIfNullOrWhiteSpace(problem.Code);
            ArgumentException.ThrowIfNullOrWhiteSpace(problem.Message);
            ArgumentNullException.ThrowIfNull(problem.Remedy);
            return problem with
            {
                Message = problem.Message.ReplaceLineEndings(" "),
                Remedy = problem.Remedy.ReplaceLineEndings(" "),
                HasOwnHealthCheck = hasOwnHealthCheck,
            };
        }
    }
}
