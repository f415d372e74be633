title: Two users ask for one name, and one gets it
story: >
  Anna and Ben register the same name at the same moment, through different nodes. A condition makes a write an ordered
  command, so one of them wins and the other is told that the name is taken. The key has one value and no sibling. A
  second race runs while a node is dead, and Carol, who comes later, is refused through the node that has missed it.

timeline:
  - {put: name, value: anna, as: anna, on: n1, if: absent, name: first, wait: false, expect: ok or precondition_failed}
  - {put: name, value: ben, as: ben, on: n2, if: absent, expect: ok or precondition_failed}
  - await: first is answered
  - {get: name, as: carol, on: n3, expect: {among: [anna, ben], siblings: 1}}

  - kill: n3
  - {put: nick, value: anna's, as: anna, on: n1, if: absent, after: 1s, timeout: 5s, name: second, wait: false}
  - {put: nick, value: ben's, as: ben, on: n2, if: absent, timeout: 5s}
  - await: second is answered
  - start: n3
  - await: all nodes serve
  - await: all nodes are connected
  - {put: nick, value: carol's, as: carol, on: n3, if: absent, timeout: 5s, expect: precondition_failed}

expect:
  keys:
    name: {among: [anna, ben], siblings: 1}
    nick: {among: [anna's, ben's], siblings: 1}
