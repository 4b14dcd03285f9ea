# Succeeds if this member accepts clients, and its quorum queues have caught up with their leaders.
set -e

# The port is closed while the member starts, is drained, or is in a minority.
if ! (: </dev/tcp/127.0.0.1/5672) 2>/dev/null; then
  rm -f /tmp/caught-up
  echo 'the member does not accept clients'
  exit 1
fi

# The CLI starts an Erlang VM, so it runs only until it has succeeded once.
[ ! -e /tmp/caught-up ] || exit 0

# A queue that is declared before all members have joined would have too few replicas.
rabbitmqctl eval '
  length(rabbit_nodes:all()) >= 3 orelse throw(waiting_for_three_members_to_join),
  Applied = fun(Query, Replica) ->
    {ok, {{Index, _}, _}, _} = ra:Query(Replica, fun erlang:is_atom/1),
    Index
  end,
  Replicas = [{element(1, amqqueue:get_pid(Queue)), node()} || Queue <- rabbit_amqqueue:list_local_quorum_queues()],
  Targets = [{Replica, Applied(leader_query, Replica)} || Replica <- Replicas],
  timer:sleep(500),
  [throw({catching_up, Replica}) || {Replica, Target} <- Targets, Applied(local_query, Replica) < Target],
  ok.'
touch /tmp/caught-up
