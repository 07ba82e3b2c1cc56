import{a as o,b as r,c as m}from"./chunk-3DCVMQ35.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
