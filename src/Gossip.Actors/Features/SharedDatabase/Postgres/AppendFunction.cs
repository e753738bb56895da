using Gossip.Actors.Features.SharedDatabase.Registry;

namespace Gossip.Actors.Features.SharedDatabase.Postgres;

/// <summary>
/// The function with which PostgreSQL merges a <see cref="TopicAppend"/>, and the form of its
/// arguments. Each of its statements sees the commits for which the lock has waited. It finds the
/// rows that every commit changes as <see cref="HotRow"/> does.
/// </summary>
internal static class AppendFunction
{
    public const string Name = "append";

    /// <summary>The procedure that takes a <see cref="SharedLock"/>.</summary>
    public const string Lock = "lock_topic";

    /// <summary>The server's time in Unix milliseconds. See <see cref="StoreClock"/>.</summary>
    public const string Now = "(extract(epoch FROM clock_timestamp()) * 1000)::bigint";

    private const int Arguments = 32;

    /// <summary>The result has the numbers of an <see cref="AppendResult"/> in their order.
    /// </summary>
    public static readonly string Definition = $"""
        CREATE FUNCTION {Name}(
            own_seat bigint, own_topic bigint, known_revision bigint, arrived bigint,
            log_numbers bigint[], heads bigint[], head_ids bytea[], delivered_seqs bigint[],
            delivered_ids bytea[], implied_seqs bigint[],
            step_logs integer[], seqs bigint[], placings integer[], sizes bigint[], counts bigint[],
            times bigint[], checksums bigint[], ids bytea[], prevs bytea[], headers bytea[],
            signatures bytea[], lists bytea[],
            id_steps integer[], id_items integer[], id_hashes bytea[], id_contents bytea[],
            id_times bigint[],
            key_steps integer[], key_names text[], key_firsts integer[], key_counts integer[],
            key_contents bytea[])
        RETURNS bigint[] LANGUAGE plpgsql AS $$
        DECLARE
            t record;
            server_time bigint := {Now};
            seen record;
            l integer;
            log_rows tid[];
            floors bigint[];
            ends bigint[];
            is_changed boolean[];
            is_new boolean[];
            is_placed boolean[];
            positions bigint[];
            reported bigint[] := ARRAY[]::bigint[];
            placed bigint := 0;
            has_changed boolean := false;
            has_unplaced boolean := false;
        BEGIN
            PERFORM {LockOf($"{(int)SharedLock.Append}", "own_topic")};
            SELECT ctid AS place, changes, revision, position, greatest(position,
                    (SELECT max(high) FROM position_gaps WHERE topic = own_topic)) AS used
                INTO STRICT t FROM topics WHERE {HotRow.Find("number", "own_topic")};
            IF t.revision <> nullif(known_revision, -1) THEN
                RETURN NULL;
            END IF;

            FOR i IN 1..cardinality(log_numbers) LOOP
                SELECT ctid AS place, floor, coalesce(closed_at, {long.MaxValue}) AS log_end
                    INTO STRICT seen FROM logs WHERE {HotRow.Find("number", "log_numbers[i]")};
                log_rows[i] := seen.place;
                floors[i] := seen.floor;
                ends[i] := seen.log_end;
                is_changed[i] := false;
            END LOOP;

            -- Nothing is written until every step is known to fit.
            FOR i IN 1..cardinality(seqs) LOOP
                l := step_logs[i];
                SELECT bool_or(seq = seqs[i]) AS is_stored,
                        max(position) FILTER (WHERE seq = seqs[i]) AS position,
                        bool_or(sizes[i] > 0 AND CASE seq - seqs[i] WHEN -1 THEN id <> prevs[i]
                            WHEN 0 THEN id <> ids[i] ELSE prev <> ids[i] END) AS differs
                    INTO seen FROM entries WHERE log = log_numbers[l]
                    AND seq BETWEEN seqs[i] - 1 AND least(seqs[i] + 1, ends[l] - 1);
                is_new[i] := seen.is_stored IS NOT TRUE AND seqs[i] >= floors[l];
                IF seen.differs OR seqs[i] >= ends[l] OR (is_new[i] AND sizes[i] = 0) THEN
                    RETURN NULL;
                END IF;

                is_placed[i] := placings[i] > 0
                    AND (is_new[i] OR (seen.is_stored IS TRUE AND coalesce(seen.position, 0) <= 0));
                placed := placed + is_placed[i]::integer;
                positions[i] := CASE WHEN is_placed[i] THEN t.used + placed ELSE seen.position END;
                IF is_placed[i] AND seen.position < 0 THEN
                    placings[i] := {(int)Placing.Late};
                ELSIF placings[i] = {(int)Placing.Reported} THEN
                    reported := reported || coalesce(positions[i], 0);
                END IF;

                is_changed[l] := is_changed[l] OR is_new[i] OR is_placed[i];
                has_changed := has_changed OR is_changed[l];
                has_unplaced := has_unplaced OR (is_new[i] AND NOT is_placed[i]);
            END LOOP;

            FOR i IN 1..cardinality(seqs) LOOP
                IF is_new[i] THEN
                    INSERT INTO entries(topic, log, seq, position, id, prev, size, payload_count,
                            time, arrival, header, signature, payloads, checksum)
                        VALUES(own_topic, log_numbers[step_logs[i]], seqs[i], positions[i], ids[i],
                            prevs[i], sizes[i], counts[i], times[i], server_time, headers[i],
                            signatures[i], lists[i], checksums[i]);
                ELSIF is_placed[i] THEN
                    UPDATE entries SET position = positions[i]
                        WHERE log = log_numbers[step_logs[i]] AND seq = seqs[i];
                END IF;

                IF is_placed[i] AND placings[i] = {(int)Placing.Late} THEN
                    INSERT INTO late VALUES(own_topic, positions[i]);
                END IF;
            END LOOP;

            IF cardinality(id_steps) > 0 THEN
                INSERT INTO message_ids(log, seq, item, hash, content, id, position, time)
                    SELECT log_numbers[step_logs[step]], seqs[step], m.item, m.hash, m.content,
                        ids[step], coalesce(positions[step], 0), m.time
                    FROM unnest(id_steps, id_items, id_hashes, id_contents, id_times)
                        AS m(step, item, hash, content, time)
                    WHERE is_new[step] ON CONFLICT DO NOTHING;
            END IF;

            FOR k IN 1..cardinality(key_steps) LOOP
                l := key_steps[k];
                INSERT INTO keys(seat, topic, key, log, seq, first, count, id, position, content,
                        time)
                    VALUES(own_seat, own_topic, key_names[k], log_numbers[step_logs[l]], seqs[l],
                        key_firsts[k], key_counts[k], ids[l], coalesce(positions[l], 0),
                        nullif(key_contents[k], ''),
                        CASE WHEN key_contents[k] <> '' THEN arrived END)
                    ON CONFLICT(seat, topic, key) DO UPDATE SET log = excluded.log,
                        seq = excluded.seq, first = excluded.first, count = excluded.count,
                        id = excluded.id, position = excluded.position, content = excluded.content,
                        time = excluded.time;
            END LOOP;

            FOR i IN 1..cardinality(log_numbers) LOOP
                IF NOT is_changed[i] THEN
                    UPDATE logs SET implied_at = implied_seqs[i]
                        WHERE ctid = log_rows[i] AND implied_at < implied_seqs[i];
                    CONTINUE;
                END IF;

                WITH added AS (
                    SELECT s.seq / {Header.FullClockEvery} AS segment, count(*) AS entries,
                        sum(s.payloads) AS payloads, sum(s.size) AS bytes, min(s.time) AS oldest,
                        max(s.time) AS newest
                    FROM unnest(step_logs, is_new, seqs, counts, sizes, times)
                        AS s(log, is_added, seq, payloads, size, time)
                    WHERE s.log = i AND s.is_added GROUP BY 1),
                summed AS (
                    INSERT INTO segments AS g(log, number, entries, bytes, newest, latest)
                    SELECT log_numbers[i], segment, entries, bytes, server_time, newest FROM added
                    ON CONFLICT(log, number) DO UPDATE SET entries = g.entries + excluded.entries,
                        bytes = g.bytes + excluded.bytes,
                        newest = greatest(g.newest, excluded.newest),
                        latest = greatest(g.latest, excluded.latest))
                UPDATE logs g SET changed = t.changes + 1,
                    head = greatest(head, heads[i]),
                    head_id = CASE WHEN heads[i] > head THEN head_ids[i] ELSE head_id END,
                    delivered = greatest(delivered, delivered_seqs[i]),
                    delivered_id = CASE WHEN delivered_seqs[i] > delivered THEN delivered_ids[i]
                        ELSE delivered_id END,
                    implied_at = greatest(implied_at, implied_seqs[i]),
                    (entries, payloads, bytes, oldest, newest) = (
                        SELECT g.entries + coalesce(sum(a.entries), 0),
                            g.payloads + coalesce(sum(a.payloads), 0),
                            g.bytes + coalesce(sum(a.bytes), 0),
                            coalesce(least(min(a.oldest),
                                CASE WHEN g.entries > 0 THEN g.oldest END), 0),
                            greatest(max(a.newest), g.newest)
                        FROM added a)
                    WHERE ctid = log_rows[i];
            END LOOP;

            IF has_changed THEN
                t.position := CASE WHEN placed > 0 THEN t.used + placed ELSE t.position END;
                UPDATE topics SET changes = t.changes + 1, position = t.position,
                    reshaped = CASE WHEN has_unplaced THEN t.changes + 1 ELSE reshaped END
                    WHERE ctid = t.place;

                -- A new run of the server changes all topics without their locks.
                IF NOT FOUND THEN
                    RAISE serialization_failure USING MESSAGE = 'The topic has a new revision.';
                END IF;
            END IF;

            RETURN ARRAY[t.changes, t.changes + has_changed::integer, t.revision, t.position,
                placed] || reported;
        END $$;

        CREATE PROCEDURE {Lock}(kind integer, own_topic bigint) LANGUAGE plpgsql AS $$
        BEGIN
            PERFORM {LockOf("kind", "own_topic")};
        END $$
        """;

    /// <summary>Returns a query that calls the function for some topics, in their order.</summary>
    public static string Query(int topics)
    {
        var calls = Enumerable.Range(1, topics * Arguments).Select(number => $"?{number}")
            .Chunk(Arguments).Select(numbers => $"{Name}({string.Join(", ", numbers)})");
        return $"SELECT {string.Join(", ", calls)}";
    }

    /// <summary>
    /// No argument is null, because the driver would then infer another type, and could not use its
    /// prepared statement. Indexes count from 1.
    /// </summary>
    public static object[] ArgumentsOf(TopicAppend append, long seat)
    {
        var (commit, logs, steps) = (append.Commit, append.Logs, append.Steps);
        var (ids, keys) = (IdentifiedMessage.In(commit), commit.Keys);
        var indexes = ids.Count + keys.Length == 0
            ? []
            : steps.Index().ToDictionary(step => step.Item.Dot, step => step.Index + 1);
        return
        [
            seat, append.Topic, append.Revision ?? -1, commit.Arrived,
            List(logs, log => log.Number),
            List(logs, log => log.Record.Head),
            List(logs, log => log.Record.HeadId.Hash.ToArray()),
            List(logs, log => log.Record.Delivered),
            List(logs, log => log.Record.DeliveredId.Hash.ToArray()),
            List(logs, log => log.Record.ImpliedAt),
            List(steps, step => step.Log + 1),
            List(steps, step => step.Dot.Seq),
            List(steps, step => (int)step.Placing),
            List(steps, step => (long)(step.Entry?.Size ?? 0)),
            List(steps, step => (long)(step.Entry?.MessageCount ?? 0)),
            List(steps, step => step.Entry?.Header.Time ?? 0),
            List(steps, step => step.Entry is { } entry ? SqlRowMapper.Checksum(entry) : 0),
            List(steps, step => step.Entry?.Id.Hash.ToArray() ?? []),
            List(steps, step => step.Entry?.Header.Prev.Hash.ToArray() ?? []),
            List(steps, step => step.Entry?.SignedHeader.HeaderBytes ?? default),
            List(steps, step => step.Entry?.SignedHeader.Signature ?? default),
            List(steps, step => step.Entry?.PayloadList ?? default),
            List(ids, message => indexes[message.Receipt.Dot]),
            List(ids, message => message.Receipt.Index),
            List(ids, message => SqlMessageIds.BytesOf(message.IdHash)),
            List(ids, message => SqlMessageIds.BytesOf(message.Content)),
            List(ids, message => message.Time),
            List(keys, key => indexes[key.StoredPublish.Dot]),
            List(keys, key => PostgresText.Escape(key.Key.Value)),
            List(keys, key => key.StoredPublish.First),
            List(keys, key => key.StoredPublish.Count),
            List(keys, key => key.StoredPublish.Content?.ToArray() ?? []),
        ];
    }

    public static AppendResult? ResultOf(object value) => value is long[] numbers
        ? new(numbers[0], numbers[1], numbers[2], numbers[3], numbers[4], numbers[5..])
        : null;

    /// <summary>The locks of topics have the keys that follow the one of the seats.</summary>
    private static string LockOf(string kind, string topic) =>
        $"pg_advisory_xact_lock({SeatSchema.LockClass} + {kind}, "
        + $"({topic} % {int.MaxValue})::integer)";

    private static TValue[] List<T, TValue>(IReadOnlyList<T> items, Func<T, TValue> valueOf) =>
        [.. items.Select(valueOf)];
}
