using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql.EntityFrameworkCore.PostgreSQL.Metadata;

#nullable disable

namespace Gossip.Tests.Releases.Migrations.Postgres
{
    /// <inheritdoc />
    public partial class AddGossipTables : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.CreateTable(
                name: "GossipInbox",
                columns: table => new
                {
                    Consumer = table.Column<string>(type: "character varying(128)", maxLength: 128, nullable: false),
                    IdempotencyKey = table.Column<string>(type: "character varying(128)", maxLength: 128, nullable: false),
                    HandledAt = table.Column<long>(type: "bigint", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_GossipInbox", x => new { x.Consumer, x.IdempotencyKey });
                });

            migrationBuilder.CreateTable(
                name: "GossipOutbox",
                columns: table => new
                {
                    Id = table.Column<long>(type: "bigint", nullable: false)
                        .Annotation("Npgsql:ValueGenerationStrategy", NpgsqlValueGenerationStrategy.IdentityByDefaultColumn),
                    Topic = table.Column<string>(type: "character varying(300)", maxLength: 300, nullable: false),
                    MessageId = table.Column<string>(type: "character varying(256)", maxLength: 256, nullable: false),
                    KeyHash = table.Column<long>(type: "bigint", nullable: true),
                    Peers = table.Column<int>(type: "integer", nullable: false),
                    DueAt = table.Column<long>(type: "bigint", nullable: false),
                    NotBefore = table.Column<long>(type: "bigint", nullable: false),
                    Failures = table.Column<int>(type: "integer", nullable: false),
                    LastError = table.Column<string>(type: "text", maxLength: -1, nullable: true),
                    Headers = table.Column<string>(type: "text", maxLength: -1, nullable: false),
                    Data = table.Column<byte[]>(type: "bytea", maxLength: -1, nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_GossipOutbox", x => x.Id);
                });

            migrationBuilder.CreateTable(
                name: "GossipOutboxTopics",
                columns: table => new
                {
                    Topic = table.Column<string>(type: "character varying(300)", maxLength: 300, nullable: false),
                    Owner = table.Column<string>(type: "character varying(100)", maxLength: 100, nullable: true),
                    Version = table.Column<long>(type: "bigint", nullable: false),
                    OrderToken = table.Column<string>(type: "text", maxLength: -1, nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("PK_GossipOutboxTopics", x => x.Topic);
                });

            migrationBuilder.CreateIndex(
                name: "IX_GossipInbox_HandledAt",
                table: "GossipInbox",
                column: "HandledAt");

            migrationBuilder.CreateIndex(
                name: "IX_GossipOutbox_Topic_Failures",
                table: "GossipOutbox",
                columns: new[] { "Topic", "Failures" });

            migrationBuilder.CreateIndex(
                name: "IX_GossipOutbox_Topic_NotBefore_Id",
                table: "GossipOutbox",
                columns: new[] { "Topic", "NotBefore", "Id" });
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.DropTable(
                name: "GossipInbox");

            migrationBuilder.DropTable(
                name: "GossipOutbox");

            migrationBuilder.DropTable(
                name: "GossipOutboxTopics");
        }
    }
}
