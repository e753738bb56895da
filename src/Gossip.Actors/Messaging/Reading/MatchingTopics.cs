namespace Gossip.Actors.Messaging.Reading;

/// <summary>
/// Runs one reader for each topic that matches, from the time it is joined until it is left. Each
/// reader is a job, so one that fails does not affect the others.
/// </summary>
internal sealed class MatchingTopics(
    NodeJobs jobs, CarriedTopics topics, Func<TopicName, bool> matches)
{
    /// <summary>A topic also begins to match the owner <c>hub</c> when its policy changes.
    /// </summary>
    private static readonly TimeSpan MatchInterval = TimeSpan.FromSeconds(5);

    /// <summary>Reads one topic. It is called again if it throws, but not if it returns.</summary>
    public delegate Task Reader(CancellationToken stop);

    /// <summary>The topics that matched when this object was created.</summary>
    public IReadOnlySet<JoinedTopic> Initial { get; } =
        topics.Joined.Where(topic => matches(topic.Name)).ToHashSet();

    /// <summary>The topics that match now, including those whose reader has not started.</summary>
    public IEnumerable<JoinedTopic> Current => topics.Joined.Where(topic => matches(topic.Name));

    /// <summary>
    /// Creates the readers of the present topics before it returns. The task completes when it is
    /// canceled or the node has stopped, and all readers have ended.
    /// </summary>
    /// <param name="title">Names the readers in problems, at the start of a sentence.</param>
    /// <param name="name">The name of the subscription or group; null if it has none.</param>
    /// <param name="createReader">Is called once for each topic.</param>
    /// <param name="stop">Ends all readers.</param>
    public Task RunAsync(
        string title, string? name, Func<JoinedTopic, Reader> createReader, CancellationToken stop)
    {
        var readers = new Dictionary<JoinedTopic, RunningJob>();
        UpdateReaders();
        var job = Job.Every(
            MatchInterval, "pattern", $"{title} cannot look for new topics", UpdateReaders) with
        {
            Owner = name,
            FirstDelay = TimeSpan.Zero,
            NextChange = () => topics.NextJoin,
            Finish = () => Task.WhenAll(readers.Values.Select(reader => reader.Ended)),
        };
        return jobs.Start(job, stop).Ended;

        void UpdateReaders()
        {
            foreach (var (topic, reader) in readers)
            {
                if (topic.Left.IsCancellationRequested && reader.Ended.IsCompleted)
                {
                    readers.Remove(topic);
                }
            }

            foreach (var topic in topics.Joined)
            {
                if (!readers.ContainsKey(topic) && matches(topic.Name))
                {
                    readers[topic] = StartReader(topic);
                }
            }
        }

        RunningJob StartReader(JoinedTopic topic)
        {
            var failure = $"{title} cannot read topic '{topic.Name}'";
            var reader = new Job("pattern-reader", failure, createReader(topic).Invoke)
            {
                Topic = topic.Name.Value,
                Owner = name,
            };
            return jobs.Start(reader, stop, topic.Left);
        }
    }
}
