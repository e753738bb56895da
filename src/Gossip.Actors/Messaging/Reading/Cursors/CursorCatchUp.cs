using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <inheritdoc cref="ICursorCatchUp"/>
internal sealed partial class CursorCatchUp(
    NodeContext node, TopicConditions conditions, TopicRef topic) : ICursorCatchUp
{
    public Task WaitAsync(CancellationToken stop) =>
        conditions.WaitWhileReceivingAsync(topic.Id, stop);

    public void WarnOfRepeats() => LogRepeats(node.Logger, topic.Name);

    public void WarnOfOtherBranch() => LogOtherBranch(node.Logger, topic.Name);

    [LoggerMessage(811, LogLevel.Warning,
        "A reader of topic '{topic}' resumes at a cursor from before a rollback. An author has "
        + "written other messages in places that the cursor covers, so the reader gets that log "
        + "from its beginning. It misses none of them, but it may get old messages again.")]
    private static partial void LogOtherBranch(ILogger logger, TopicName topic);

    [LoggerMessage(810, LogLevel.Warning,
        "A reader of topic '{topic}' resumes at a cursor whose old logs this node can recognize "
        + "only in part. The reader misses nothing, but it may get old messages again.")]
    private static partial void LogRepeats(ILogger logger, TopicName topic);
}
